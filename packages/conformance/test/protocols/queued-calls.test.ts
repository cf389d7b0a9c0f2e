// Calls that wait in the client send what they were given, to one server.
import assert from "node:assert/strict";
import { test } from "node:test";
import { seededRandom, simulatedNetwork, virtualClock } from "@pipit/simulation";
import { createClient, createServer } from "pipit";
import { roundRobin } from "pipit/balancer";
import { Probe } from "../support/contracts.ts";
import { deferred } from "../support/outcome.ts";
import { protocols } from "../support/protocols.ts";
import { type MakeWorld, worldsOf } from "../support/world.ts";

interface Text {
  text: string;
}

for (const [name, { transport, cannot }] of Object.entries(protocols)) {
  test(`queued one-way calls send the request that each was given [${name}]`, async () => {
    const world = (worldsOf(transport)["memory"] as MakeWorld)();
    const notes: string[] = [];
    const server = world.server().handle(Probe, { note: ({ text }: Text) => void notes.push(text) } as never);
    const concurrency = { max: 1, maxQueued: 2, maxWaitMs: 9000 };
    const { note } = world.client(await world.listen(server), { concurrency }).service(Probe);
    const request = { text: "" };
    await world.run(Promise.all(["a", "b", "c"].map((text) => note(Object.assign(request, { text })))));
    await world.until(() => notes.length === 3);
    assert.deepEqual(notes.toSorted(), ["a", "b", "c"]);
    await world.end();
  });

  if (cannot.includes("metadata")) continue;

  /** A client with credentials, whose server takes 5 ms for each call. */
  async function connect(metadata: (method: string) => Promise<unknown>, maxStreams: number) {
    const clock = virtualClock();
    const random = seededRandom(1);
    const network = simulatedNetwork({ clock, random, latencyMs: 1 });
    const sleep = (delayMs: number): Promise<void> => new Promise((resolve) => clock.after(delayMs, resolve));
    const echo = (request: Text): Promise<Text> => sleep(5).then(() => request);
    const server = createServer({ clock, random }).handle(Probe, { plain: echo, safe: echo } as never);
    await server.listen({ port: 1, transport: transport(network.host("server")) });
    const client = createClient({
      target: "server:1",
      clock,
      random,
      transport: transport(network.host("client")),
      limits: { maxStreams },
      credentials: {
        metadata: ({ method }) => metadata(method.name).then(() => ({ token: "t" })),
        allowPlaintext: true,
      },
    });
    const close = () => clock.runUntil(Promise.all([client.close(), server.close()]));
    return { clock, sleep, close, probe: client.service(Probe, { timeoutMs: 60_000 }) };
  }

  for (const fetchMs of [0, 20, 300]) {
    test(`queued calls fetch credentials that take ${fetchMs} ms a few times each, side by side [${name}]`, async () => {
      let fetches = 0;
      const { clock, sleep, close, probe } = await connect(async () => {
        fetches++;
        if (fetchMs > 0) await sleep(fetchMs);
      }, 10);
      await clock.runUntil(probe.plain({ text: "" }));
      const startMs = clock.now();
      await clock.runUntil(Promise.all(Array.from({ length: 200 }, () => probe.plain({ text: "" }))));
      assert.ok(fetches <= 3 * 200, `${fetches} fetches`);
      // Ten streams need 20 rounds. The time is virtual.
      assert.ok(clock.now() - startMs <= 40 * (fetchMs + 10), `${clock.now() - startMs} ms`);
      await close();
    });
  }

  test(`a login is sent although it queues behind the calls whose credentials await it [${name}]`, async () => {
    let session: Promise<unknown> = Promise.resolve();
    const { clock, close, probe } = await connect(async (method) => method === "plain" && session, 1);
    await clock.runUntil(probe.plain({ text: "" }));
    const reads = Array.from({ length: 20 }, () => probe.plain({ text: "" }));
    await clock.advance(1);
    session = probe.safe({ text: "login" });
    await clock.runUntil(Promise.all(reads));
    await close();
  });

  test(`a call with credentials that leaves a frozen server's queue runs only once [${name}]`, async () => {
    const clock = virtualClock();
    const random = seededRandom(1);
    const network = simulatedNetwork({ clock, random, latencyMs: 1 });
    const ran: string[] = [];
    const plain = ({ text }: Text): Text => (ran.push(text), { text });
    for (const host of [network.host("a"), network.host("b")]) {
      const server = createServer({ clock: host.clock, random }).handle(Probe, { plain } as never);
      await server.listen({ port: 1, transport: transport(host) });
    }
    const client = createClient({
      target: ["a:1", "b:1"],
      clock,
      random,
      transport: transport(network.host("client")),
      balancer: roundRobin,
      limits: { maxStreams: 2 },
      credentials: { metadata: () => ({ authorization: "Bearer test" }), allowPlaintext: true },
    });
    const call = (text: string) => client.call(Probe.methods.plain, { text }, { timeoutMs: 30_000 });
    await clock.runUntil(Promise.all([call("first"), call("second")]));
    network.host("a").freeze();
    const texts = Array.from({ length: 10 }, (_, index) => String(index));
    const ends = Promise.allSettled(texts.map(call));
    await clock.advance(8000);
    network.host("a").thaw();
    await clock.runUntil(ends);
    await clock.advance(1000);
    assert.deepEqual(ran.toSorted(), [...texts, "first", "second"]);
    await clock.runUntil(client.close({ graceMs: 0 }));
  });
}

test("calls with credentials open more connections to a gRPC server that allows few streams", async () => {
  const world = (worldsOf(protocols.grpc.transport)["memory"] as MakeWorld)();
  const gate = deferred();
  const plain = (request: Text): Promise<Text> => gate.promise.then(() => request);
  const server = world.server({ limits: { maxStreams: 2 } }).handle(Probe, { plain } as never);
  const credentials = { metadata: () => ({ token: "t" }), allowPlaintext: true };
  const probe = world.client(await world.listen(server), { credentials }).service(Probe);
  const replies = Promise.all(Array.from({ length: 20 }, () => probe.plain({ text: "" })));
  await world.until(() => server.stats().inFlight === 20);
  gate.resolve();
  await world.run(replies);
  await world.end();
});
