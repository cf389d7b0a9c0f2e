// Only V8's compiled code and bounded tables grow while connections, calls, streams and cancellations come and go.
import assert from "node:assert/strict";
import { test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { tcpStreams } from "@pipit/transport-tcp";
import { type Context, createClient, createServer, optional, service, string, struct, unary } from "pipit";
import { Probe } from "../support/contracts.ts";
import { collect } from "../support/outcome.ts";
import { protocols } from "../support/protocols.ts";
import type { ProtocolUnderTest } from "../support/suite.ts";
import { heapCensus, heapGrowth } from "./heap-census.ts";

/** Rounds per phase. Each round opens new connections on every protocol. */
const rounds = 30;
/** Set `PHASES=16` to see the growth of compiled code level off. */
const phases = Number(process.env["PHASES"] ?? 3);
/** What V8 adds while it optimizes functions, and the slots of timer wheels: at most 768 each, created on first use. */
const boundedTypes = ["(code)", "(hidden)", "(object shape)", "(array)", "{first}"];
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
      if (name === "native") for (let count = 0; count < 24; count++) await client.service(NewerProbe).plain(request);
      if (cannot.includes("streams")) continue;
      await collect(probe.chat([request, request, request], long));
      for await (const _ of probe.items(request, long)) break;
      const controller = new AbortController();
      onHanging = () => controller.abort();
      await assert.rejects(probe.safe(request, { signal: controller.signal }), { code: "cancelled" });
    }
    await brief.close();
  };
  return { round, close: () => lasting.close().then(() => server.close({ graceMs: 0 })) };
}

/** Not inline in the test, whose variables would keep the list alive until the next census. */
function describeGrowth(first: string, second: string): string {
  const types = heapGrowth(first, second).slice(0, 4);
  return types.map(({ name, count, bytes }) => `${name} ${bytes} B in ${count}`).join(", ");
}

test("churn leaks no objects, and no codec is compiled per connection", async (context) => {
  const pairs = await Promise.all(Object.entries(protocols).map(([name, protocol]) => start(name, protocol)));
  context.after(() => Promise.all(pairs.map(({ close }) => close())));
  let compilations = 0;
  globalThis.Function = new Proxy(Function, {
    construct: (target, args) => (compilations++, Reflect.construct(target, args)),
  });
  const phase = async () => {
    compilations = 0;
    for (let count = 0; count < rounds; count++) await Promise.all(pairs.map(({ round }) => round()));
    // Lets all connections expire.
    await sleep(2500);
    return { compilations, census: await heapCensus() };
  };
  const cold = await phase();
  let [warm, last] = [cold, cold];
  for (let count = 1; count < phases; count++) {
    [warm, last] = [last, await phase()];
    context.diagnostic(`${last.compilations} compilations; growth: ${describeGrowth(warm.census, last.census)}`);
  }
  // A leak on a single protocol would add at least one object per round.
  const leaked = heapGrowth(warm.census, last.census).filter(
    ({ name, count }) => count >= rounds && !boundedTypes.includes(name),
  );
  assert.deepEqual(leaked, []);
  assert.ok(cold.compilations > 0 && last.compilations < rounds / 3, `${last.compilations} compilations`);
});
