// Calls that wait in the client send what they were given, to one server.
import assert from "node:assert/strict";
import { test } from "node:test";
import { seededRandom, simulatedNetwork, virtualClock } from "@pipit/simulation";
import { createClient, createServer } from "pipit";
import { roundRobin } from "pipit/balancer";
import { Probe } from "../support/contracts.ts";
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
