import assert from "node:assert/strict";
import { test } from "node:test";
import { Probe } from "../support/contracts.ts";
import { failure } from "../support/outcome.ts";
import { protocols } from "../support/protocols.ts";
import { type MakeWorld, worldsOf } from "../support/world.ts";

const echo = (request: { text: string }): { text: string } => request;

for (const [name, { transport }] of Object.entries(protocols)) {
  const makeWorld = worldsOf(transport)["simulated network"] as MakeWorld;

  test(`a client beyond maxConnections is told the reason [${name}]`, async () => {
    const world = makeWorld();
    const address = await world.listen(world.server({ maxConnections: 1 }).handle(Probe, { plain: echo } as never));
    await world.run(world.client(address).service(Probe).plain({ text: "" }));
    const error = await world.run(failure(world.client(address).service(Probe).plain({ text: "" })));
    assert.deepEqual([error.code, error.handled], ["unavailable", "no"]);
    assert.match(error.message, /at its limit of connections, 1 \(maxConnections\)/);
    await world.end();
  });

  test(`a client beyond maxConnections runs no call if a shutdown begins before its first bytes [${name}]`, async () => {
    const world = makeWorld();
    const ran: string[] = [];
    let peerCount = 0;
    const authenticate = (): string => (peerCount++ === 0 ? "friend" : assert.fail("rejected"));
    const server = world.server({ maxConnections: 1, authenticate });
    server.handle(Probe, { plain: ({ text }: { text: string }) => (ran.push(text), { text }) } as never);
    const address = await world.listen(server);
    await world.run(world.client(address).service(Probe).plain({ text: "friend" }));
    const rejected = failure(world.client(address).service(Probe).plain({ text: "intruder" }));
    await world.until(() => server.stats().connections === 2);
    const [error] = await world.run(Promise.all([rejected, server.close()]));
    assert.deepEqual([error.handled, ran], ["no", ["friend"]]);
    await world.end();
  });

  test(`a client with a raised metadata limit does not keep reconnecting when it is rejected [${name}]`, async () => {
    const world = makeWorld();
    const authenticate = (): never => assert.fail("rejected");
    const address = await world.listen(world.server({ authenticate }).handle(Probe, { plain: echo } as never));
    const client = world.client(address, { limits: { maxMetadataBytes: 16_384 } });
    const error = await world.run(failure(client.service(Probe).plain({ text: "" })));
    assert.equal(error.code, "unavailable");
    assert.ok(world.faults.connectCount < 10, `${world.faults.connectCount} connections`);
    await world.end();
  });

  for (const pauseMs of [0, 3, 100]) {
    test(`a graceful restart loses no call of callers that pause for ${pauseMs} ms [${name}]`, async () => {
      const world = makeWorld();
      const handled: string[] = [];
      const plain = ({ text }: { text: string }): { text: string } => (handled.push(text), { text });
      const servers = [1, 2].map(() => world.server().handle(Probe, { plain } as never));
      const addresses: string[] = [];
      for (const server of servers) addresses.push(await world.listen(server));
      const probe = world.client(addresses).service(Probe);
      const sent: string[] = [];
      const callers = [0, 1, 2, 3].map(async (caller) => {
        for (let count = 0; count < 30; count++) {
          sent.push(`${caller}.${count}`);
          await probe.plain({ text: `${caller}.${count}` });
          await new Promise<void>((resolve) => world.clock.after(pauseMs + caller / 4, resolve));
        }
      });
      world.clock.after(10 * (pauseMs + 2.5), () => void servers[0]?.close());
      await world.run(Promise.all(callers));
      assert.deepEqual(handled.toSorted(), sent.toSorted());
      await world.end();
    });
  }

  test(`a one-way call that is on its way when the server closes is run [${name}]`, async () => {
    const world = makeWorld();
    let notes = 0;
    const server = world.server().handle(Probe, { plain: echo, note: () => void notes++ } as never);
    const probe = world.client(await world.listen(server)).service(Probe);
    await world.run(probe.plain({ text: "" }));
    await world.run(probe.note({ text: "" }));
    await world.run(server.close());
    await world.pass(100);
    assert.equal(notes, 1);
    await world.end();
  });
}
