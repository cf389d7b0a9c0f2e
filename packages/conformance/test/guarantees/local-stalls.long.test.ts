// No timer blames a peer for time in which our own process did not run.
import assert from "node:assert/strict";
import { test } from "node:test";
import { simulatedNetwork, virtualClock } from "@pipit/simulation";
import { tcpStreams } from "@pipit/transport-tcp";
import { createClient, createServer } from "pipit";
import { udp } from "pipit/transport-udp";
import { Probe } from "../support/contracts.ts";
import { protocols, thriftOverHttp } from "../support/protocols.ts";
import type { MakeTransport } from "../support/world.ts";

const everyProtocol = Object.entries({ ...protocols, "thrift over http": thriftOverHttp });
const long = { timeoutMs: 3_600_000 };
const latencyMs = 4;

interface Scenario {
  readonly stalled: readonly ("client" | "server")[];
  /** When the stall begins, in milliseconds after the call. */
  readonly atMs: number;
  readonly forMs: number;
  readonly handlerMs?: number;
  readonly bytes?: number;
}

/** Makes the first call of a client, which is never retried once it was sent, and stalls processes meanwhile. */
async function assertCallSurvives(transport: MakeTransport, scenario: Scenario): Promise<void> {
  const { stalled, atMs, forMs, handlerMs = 0, bytes = 1 } = scenario;
  const clock = virtualClock();
  const network = simulatedNetwork({ clock, latencyMs, pieceBytes: 8192, windowBytes: 16_384 });
  const [near, far] = [network.host("client"), network.host("server")];
  const plain = (request: unknown) => new Promise((resolve) => far.clock.after(handlerMs, () => resolve(request)));
  const server = createServer({ clock: far.clock }).handle(Probe, { plain } as never);
  const { host, port } = await clock.runUntil(server.listen({ transport: transport(far) }));
  const client = createClient({ target: `${host}:${port}`, clock: near.clock, transport: transport(near) });
  for (const name of stalled) {
    clock.after(atMs, () => network.host(name).freeze());
    clock.after(atMs + forMs, () => network.host(name).thaw());
  }
  const call = client.service(Probe).plain({ text: "x".repeat(bytes) }, long);
  const outcome = await clock.runUntil(call.then(({ text }) => text.length, String));
  assert.equal(outcome, bytes, `${outcome} in ${JSON.stringify(scenario)}`);
  await clock.runUntil(Promise.all([client.close({ graceMs: 0 }), server.close({ graceMs: 0 })]));
}

/** Returns one moment within each trip over the network, for so many trips from `fromMs` on. */
function moments(fromMs: number, trips: number): number[] {
  return Array.from({ length: trips }, (_, trip) => fromMs + trip * latencyMs + 1);
}

for (const [name, { transport }] of everyProtocol) {
  test(`a client that stalls for longer than its connect timeout still connects [${name}]`, async () => {
    for (const atMs of moments(0, 6)) await assertCallSurvives(transport, { stalled: ["client"], atMs, forMs: 3500 });
  });

  // As when both ends share a process, or a machine that is suspended.
  const pause = { stalled: ["client", "server"], forMs: 120_000 } as const;

  test(`a pause of both ends during the handshake fails no call [${name}]`, async () => {
    for (const atMs of moments(0, 6)) await assertCallSurvives(transport, { ...pause, atMs });
  });

  test(`a pause of both ends during a keepalive ping fails no call [${name}]`, async () => {
    for (const atMs of moments(10_000, 9)) await assertCallSurvives(transport, { ...pause, atMs, handlerMs: 200_000 });
  });

  test(`a pause of both ends in the middle of a message fails no call [${name}]`, async () => {
    for (const atMs of [30, 60, 100, 140]) await assertCallSurvives(transport, { ...pause, atMs, bytes: 150_000 });
  });
}

test("on real sockets, the first calls of all protocols survive a blocked event loop", async (context) => {
  const transports = [...everyProtocol.map(([, { transport }]) => transport(tcpStreams())), udp()];
  const probes = await Promise.all(
    transports.map(async (transport) => {
      const server = createServer().handle(Probe, { plain: (request: unknown) => request } as never);
      const { port } = await server.listen({ transport });
      const client = createClient({ target: `localhost:${port}`, transport });
      context.after(() => client.close().then(() => server.close()));
      return client.service(Probe);
    }),
  );
  const calls = probes.map((probe) => probe.plain({ text: "ok" }, long).then(({ text }) => text, String));
  // Longer than the default connect timeout.
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 3100);
  assert.deepEqual(
    await Promise.all(calls),
    probes.map(() => "ok"),
  );
});
