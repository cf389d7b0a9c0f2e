import { type ClientOptions, createClient } from "@pipit/client";
import { string, struct, u32 } from "@pipit/codec";
import { type Context, oneway, type RpcError, service, unary } from "@pipit/core";
import { nodeAead } from "@pipit/core/internal";
import { createServer, memoryReplyStore, type ServerOptions } from "@pipit/server";
import { type DatagramConditions, seededRandom, virtualClock } from "@pipit/simulation";
import { createUdpTransport } from "../../src/create-udp-transport.ts";
import { Keyring } from "../../src/format/envelope.ts";
import type { Settings } from "../../src/format/settings.ts";
import { SimulatedSockets } from "./simulated-sockets.ts";

export const Request = struct({ text: string, padding: u32, delayMs: u32 });

/** Unary methods reply with the request's text and `padding` dots, after `delayMs`. */
export const Meter = service("test.Meter", {
  read: unary(Request, string, { idempotency: "safe" }),
  write: unary(Request, string, { errors: { full: struct({ text: string }) } }),
  report: oneway(Request),
});

export const request = (text: string, padding = 0, delayMs = 0) => ({ text, padding, delayMs });
export const keyOf = (byte: number): Uint8Array => new Uint8Array(32).fill(byte);
export const keyring = (...bytes: number[]): Keyring => new Keyring(nodeAead("udp"), bytes.map(keyOf));
export const serverAddress = { address: "10.0.0.1", port: 7000 } as const;

/** Servers and clients on separate machines, in virtual time. `runs` lists the text of each call that ran. */
export function scene(seed = 1, conditions: Partial<DatagramConditions> = {}, shared: Partial<Settings> = {}) {
  const clock = virtualClock();
  const sockets = new SimulatedSockets(clock, seed, conditions);
  const runs: string[] = [];
  let seeds = seed * 1000;
  const wallClock = (): number => 1_700_000_000_000 + Math.floor(clock.now());
  const defaults = { maxDatagramBytes: 1200, maxCallsInFlight: 128, keyring: undefined, wallClock, ...shared };
  const transport = (host: string, settings?: Partial<Settings>) =>
    createUdpTransport(sockets.host(host), { ...defaults, ...settings });
  const handler = ({ text, padding, delayMs }: ReturnType<typeof request>, context: Context) => {
    runs.push(text);
    const reply = text + ".".repeat(padding);
    if (text === "full") throw context.error("full" as never, { text: reply } as never);
    return delayMs === 0 ? reply : new Promise<string>((resolve) => clock.after(delayMs, () => resolve(reply)));
  };
  const run = <T>(promise: PromiseLike<T>): Promise<T> => clock.runUntil(promise);
  return {
    clock,
    sockets,
    runs,
    wallClock,
    transport,
    run,
    /** Resolves with the error of a call that must fail. */
    failure: (call: PromiseLike<unknown>): Promise<RpcError> =>
      run(
        call.then(
          () => Promise.reject(new Error("The call succeeded")),
          (error: RpcError) => error,
        ),
      ),
    /** Starts a server at {@link serverAddress}, and lets `uptimeMs` pass. */
    async serve(options: ServerOptions = {}, settings?: Partial<Settings>, uptimeMs = 3000) {
      const server = createServer({
        replyStore: memoryReplyStore({ clock }),
        clock,
        random: seededRandom(seeds++),
        onError: () => undefined,
        ...options,
      });
      server.handle(Meter, { read: handler, write: handler, report: handler } as never);
      await run(server.listen({ port: serverAddress.port, transport: transport(serverAddress.address, settings) }));
      await clock.advance(uptimeMs);
      return server;
    },
    /** Stops a server as a crash does: it sends nothing more. */
    async crash(server: { close(options: { graceMs: number }): Promise<void> }) {
      const { filter } = sockets;
      sockets.filter = (datagram) => datagram.from.port !== serverAddress.port && filter(datagram);
      await run(server.close({ graceMs: 0 }));
      sockets.filter = filter;
    },
    connect(options: Partial<ClientOptions> = {}, settings?: Partial<Settings>, host = "10.0.0.2") {
      const client = createClient({
        target: `${serverAddress.address}:${serverAddress.port}`,
        transport: transport(host, settings),
        clock,
        random: seededRandom(seeds++),
        ...options,
      });
      return { client, ...client.service(Meter) };
    },
  };
}
