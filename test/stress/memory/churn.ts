// `churn.ts PHASES ROUNDS` opens connections, calls and streams on every protocol, and prints a line of JSON after each phase.
// It runs outside of node:test, whose tracking of promises would show up in the heap.
import assert from "node:assert/strict";
import { subscribe } from "node:diagnostics_channel";
import type { Socket } from "node:net";
import { setTimeout as sleep } from "node:timers/promises";
import { tcpStreams } from "@pipit/transport-tcp";
import { type Context, createClient, createServer, optional, service, string, struct, unary } from "pipit";
import { Probe } from "../../../packages/conformance/test/support/contracts.ts";
import { collect } from "../../../packages/conformance/test/support/outcome.ts";
import { protocols } from "../../../packages/conformance/test/support/protocols.ts";
import type { ProtocolUnderTest } from "../../../packages/conformance/test/support/suite.ts";
import { heapCensus } from "./heap-census.ts";

export interface Phase {
  /** The number of functions that were compiled from source text. */
  readonly compilations: number;
  readonly census: string;
}

const [phases = 0, rounds = 0] = process.argv.slice(2).map(Number);
const request = { text: "x".repeat(100) };
const long = { timeoutMs: 60_000 };

/** A later version of the contract, whose messages the native protocol decodes with a codec for both schemas. */
const Newer = struct({ text: string, note: optional(string) });
const NewerProbe = service(Probe.name, { plain: unary(Newer, Newer) });

/** Starts a server and a long-lived client. Returns the function that runs one round, and one that closes both. */
async function start(name: string, { transport: create, cannot }: ProtocolUnderTest) {
  const transport = create(tcpStreams());
  let onHanging = (): void => undefined;
  const server = createServer({ onError: () => undefined }).handle(Probe, {
    plain: (message: unknown) => message,
    safe: (_: unknown, { signal }: Context) =>
      new Promise((resolve) => (signal.addEventListener("abort", () => resolve(request)), onHanging())),
    declared: () => Promise.reject(new Error("unexpected")),
    async *chat(messages: AsyncIterable<unknown>) {
      yield* messages;
    },
    async *items(message: unknown) {
      for (let count = 0; count < 30; count++) yield message;
    },
  } as never);
  const target = `127.0.0.1:${(await server.listen({ transport })).port}`;
  const lasting = createClient({ target, transport, connection: { maxAgeMs: 2000 } });
  const round = async (): Promise<void> => {
    const brief = createClient({ target, transport });
    for (const client of [lasting, brief]) {
      const probe = client.service(Probe);
      // More messages than a codec interprets before it is compiled.
      for (let count = 0; count < 3; count++)
        await Promise.all(Array.from({ length: 8 }, () => probe.plain(request, long)));
      await assert.rejects(probe.declared(request, long), { code: "internal" });
      if (name === "native")
        for (let count = 0; count < 24; count++) await client.service(NewerProbe).plain(request, long);
      if (cannot.includes("streams")) continue;
      await collect(probe.chat([request, request, request], long));
      for await (const _ of probe.items(request, long)) break;
      const controller = new AbortController();
      onHanging = () => controller.abort();
      await assert.rejects(probe.safe(request, { ...long, signal: controller.signal }), { code: "cancelled" });
    }
    await brief.close();
  };
  return { round, close: () => lasting.close().then(() => server.close({ graceMs: 0 })) };
}

let openSockets = 0;
for (const name of ["net.client.socket", "net.server.socket"]) {
  subscribe(name, (message) => {
    openSockets++;
    (message as { socket: Socket }).socket.once("close", () => openSockets--);
  });
}

/** Waits until the connections of the long-lived clients have reached their maximum age, and both ends have closed. */
async function untilDisconnected(): Promise<void> {
  for (let tries = 0; tries < 1200; tries++) {
    await sleep(50);
    if (openSockets === 0) return;
  }
  assert.fail(`${openSockets} sockets never closed`);
}

const pairs = await Promise.all(Object.entries(protocols).map(([name, protocol]) => start(name, protocol)));
let compilations = 0;
globalThis.Function = new Proxy(Function, {
  construct: (target, args) => (compilations++, Reflect.construct(target, args)),
});
for (let phase = 0; phase < phases; phase++) {
  compilations = 0;
  for (let count = 0; count < rounds; count++) await Promise.all(pairs.map(({ round }) => round()));
  await untilDisconnected();
  console.log(JSON.stringify({ compilations, census: await heapCensus() } satisfies Phase));
}
await Promise.all(pairs.map(({ close }) => close()));
