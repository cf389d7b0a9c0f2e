// Only public entry points are imported, so that scenarios also run with earlier releases.
import { once } from "node:events";
import { seededRandom, simulatedNetwork, virtualClock } from "@pipit/simulation";
import {
  type ClientOptions,
  type Code,
  createClient,
  createServer,
  type PipitClient,
  RpcError,
  type ServerOptions,
  serverStream,
  service,
  string,
  struct,
  unary,
} from "pipit";
import type { MakeTransport } from "../../../packages/conformance/test/support/world.ts";

export interface Call {
  (user: string, options?: { readonly timeoutMs?: number; readonly signal?: AbortSignal }): Promise<unknown>;
  /** Opens an idle stream with the same client, and settles when the stream ends. */
  readonly subscribe?: () => Promise<void>;
}

/** One instance of a service, with its clients. */
export interface Process {
  readonly host: string;
  connect(addresses: readonly string[]): Call;
  /** Returns the port, which is a free one for 0. */
  listen(handler: (user: string) => Promise<void>, port: number): Promise<number>;
  kill(): Promise<void>;
  /** Returns the function that resumes the process. Only simulated processes can freeze. */
  freeze?(): () => void;
}

/** The RPC library, the network and the clock on which a scenario runs. */
export interface Platform {
  now(): number;
  sleep(ms: number): Promise<void>;
  /** Lets time pass until the promise settles. */
  run<T>(promise: Promise<T>): Promise<T>;
  spawn(name: string): Process;
  /** What a handler throws to answer with a code. */
  error(code: Code): Error;
}

/** The option of a safeguard that can be turned off. */
export type Safeguard = "breaker" | "ejection" | "overloadProtection";

const Visit = struct({ user: string });
const Tier = service("incidents.Tier", {
  serve: unary(Visit, Visit, { idempotency: "safe" }),
  watch: serverStream(Visit, Visit),
});

export function pipitProcess(
  host: string,
  ofClients: Partial<ClientOptions> = {},
  ofServer?: ServerOptions,
  ofService?: { readonly targetLatencyMs: number },
): Process {
  const server = createServer({ ...ofServer, onError: () => undefined });
  const clients: PipitClient[] = [];
  return {
    host,
    connect(target) {
      const client = createClient({ ...ofClients, target });
      clients.push(client);
      const { serve, watch } = client.service(Tier);
      const call: Call = (user, options) => serve({ user }, options);
      return Object.assign(call, {
        async subscribe() {
          for await (const _ of watch({ user: "subscriber" }));
        },
      });
    },
    async listen(handler, port) {
      server.handle(
        Tier,
        {
          serve: (visit) => handler(visit.user).then(() => visit),
          async *watch(visit, { signal }) {
            yield visit;
            if (!signal.aborted) await once(signal, "abort");
          },
        },
        ofService,
      );
      return (await server.listen({ port, transport: ofClients.transport })).port;
    },
    kill: async () => void (await Promise.all([server, ...clients].map((end) => end.close({ graceMs: 0 })))),
  };
}

export function pipitError(code: Code): Error {
  return new RpcError(code, "Injected");
}

/** Pipit at default options, or without one safeguard, in virtual time. A seed repeats its run exactly. */
export function simulation(transport: MakeTransport, seed: number, without?: Safeguard): Platform {
  const clock = virtualClock();
  const random = seededRandom(seed);
  const network = simulatedNetwork({ clock, random, latencyMs: 0.5 });
  return {
    now: () => clock.now(),
    sleep: (ms) => new Promise((resolve) => clock.after(ms, resolve)),
    run: (promise) => clock.runUntil(promise),
    error: pipitError,
    spawn(name) {
      const host = network.host(name);
      const runtime = { clock: host.clock, random };
      const off = without === "breaker" || without === "ejection" ? { [without]: false } : {};
      const ofServer = { ...runtime, overloadProtection: without !== "overloadProtection" };
      return {
        ...pipitProcess(name, { ...runtime, ...off, transport: transport(host) }, ofServer),
        freeze() {
          host.freeze();
          return () => host.thaw();
        },
      };
    },
  };
}
