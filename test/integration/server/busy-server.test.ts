// A handler may block its server's event loop. That must not look like a broken server, or hold back finished work.
import assert from "node:assert/strict";
import { test } from "node:test";
import { type ClientOptions, createClient, createServer, type ServerOptions, service, u32, unary } from "pipit";
import { seededRandom, type SimulatedHost, simulatedNetwork, virtualClock } from "@pipit/simulation";
import { protocols } from "../../../packages/conformance/test/support/protocols.ts";
import type { MakeTransport } from "../../../packages/conformance/test/support/world.ts";

const Work = service("load.Work", {
  block: unary(u32, u32, { timeoutMs: 30_000 }),
  blockSafely: unary(u32, u32, { timeoutMs: 30_000, idempotency: "safe" }),
  wait: unary(u32, u32),
});

/** A process whose `block` stands for a computation: nothing that it writes afterwards leaves before that has ended. */
function blockable(host: SimulatedHost, after: (ms: number, fn: () => void) => unknown) {
  const clock = { ...host.clock, soon: (fn: () => void) => host.clock.soon(() => host.run(fn)) };
  function block(ms: number): number {
    if (ms === 0) return ms;
    host.freeze();
    after(ms, () => host.thaw());
    return ms;
  }
  return { clock, block };
}

async function start(
  transport: MakeTransport,
  options: { hosts?: string[]; server?: ServerOptions; client?: Partial<ClientOptions> } = {},
) {
  const clock = virtualClock();
  const network = simulatedNetwork({ clock, latencyMs: 1 });
  const runs: string[] = [];
  const target: string[] = [];
  const servers = [];
  for (const name of options.hosts ?? ["server"]) {
    const process = blockable(network.host(name), clock.after);
    const server = createServer({ clock: process.clock, ...options.server }).handle(Work, {
      block: process.block,
      blockSafely: (ms) => (runs.push(name), process.block(ms)),
      wait: (ms) => new Promise((resolve) => process.clock.after(ms, () => resolve(ms))),
    });
    const { host, port } = await clock.runUntil(server.listen({ transport: transport(network.host(name)) }));
    target.push(`${host}:${port}`);
    servers.push(server);
  }
  const streams = network.host("client");
  const client = createClient({
    target,
    clock,
    random: seededRandom(1),
    transport: transport(streams),
    ...options.client,
  });
  const all = [client, ...servers];
  return {
    clock,
    runs,
    work: client.service(Work),
    async [Symbol.asyncDispose]() {
      await clock.advance(10_000);
      await clock.runUntil(Promise.all(all.map((each) => each.close({ graceMs: 0 }))));
    },
  };
}

// node:http does not write through the clock, so a simulated computation would not hold back its replies.
for (const [name, { transport }] of Object.entries(protocols).filter(([name]) => name !== "http1")) {
  test(`a finished reply does not wait for the queued call that gets its slot [${name}]`, async () => {
    await using system = await start(transport, { server: { maxConcurrentCalls: 1 } });
    const { clock, work } = system;
    const first = work.wait(100).then(() => clock.now());
    await clock.advance(50);
    const [firstEndMs] = await clock.runUntil(Promise.all([first, work.block(1000)]));
    assert.ok(firstEndMs < 200, `it arrived after ${firstEndMs} ms of virtual time`);
  });

  test(`the first call of a connection may compute for longer than a handshake may take [${name}]`, async () => {
    await using system = await start(transport, { client: { limits: { handshakeTimeoutMs: 1000 } } });
    assert.equal(await system.clock.runUntil(system.work.block(4000)), 4000);
  });

  // The earlier call is still on the first connection, and the later one opens the connection that replaces it.
  for (const laterMs of [1000, 6500]) {
    test(`two long computations succeed if the second is sent after ${laterMs} ms [${name}]`, async () => {
      await using system = await start(transport);
      const { clock, work } = system;
      await clock.runUntil(work.block(0));
      const first = work.block(8000);
      await clock.advance(laterMs);
      assert.deepEqual(await clock.runUntil(Promise.all([first, work.block(9000)])), [8000, 9000]);
    });
  }

  for (const onSilence of [undefined, false]) {
    test(`a blocking safe call runs ${onSilence === false ? "once" : "twice"} with onSilence: ${onSilence} [${name}]`, async () => {
      await using system = await start(transport, { hosts: ["a", "b"], client: { retry: { onSilence } } });
      assert.equal(await system.clock.runUntil(system.work.blockSafely(8000)), 8000);
      assert.equal(new Set(system.runs).size, onSilence === false ? 1 : 2);
    });
  }
}
