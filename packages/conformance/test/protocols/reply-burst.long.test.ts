// Runs in its own process: it pretends to be in a container, whose size is read once.
// The server's real resident memory is tested in test/stress/memory/outgoing/small-container.long.test.ts.
import assert from "node:assert/strict";
import { test } from "node:test";
import type { RpcError } from "pipit";
import { Probe } from "../support/contracts.ts";
import { protocols, thriftOverHttp } from "../support/protocols.ts";
import { runIn } from "../support/suite.ts";
import { type MakeWorld, type World, worldsOf } from "../support/world.ts";

const mib = 2 ** 20;
process.constrainedMemory = () => 512 * mib;
// The client and the earlier tests share this process with the server.
process.memoryUsage.rss = () => 300 * mib;

const reply = { text: "x".repeat(200_000) };

/** Makes calls whose replies are all ready in the same turn. Returns the codes of those that failed. */
async function failuresOfBurst(world: World, callCount: number): Promise<string[]> {
  const loaded = Promise.withResolvers<typeof reply>();
  let startedCount = 0;
  const server = world.server().handle(Probe, { plain: () => (startedCount++, loaded.promise) } as never);
  const { plain } = world.client(await world.listen(server), { retries: false }).service(Probe);
  const failures: string[] = [];
  const calls = Array.from({ length: callCount }, () =>
    plain({ text: "" }, { timeoutMs: 600_000 }).then(
      ({ text }) => assert.equal(text.length, reply.text.length),
      ({ code }: RpcError) => void failures.push(code),
    ),
  );
  await world.until(() => startedCount === callCount);
  loaded.resolve(reply);
  await world.run(Promise.all(calls));
  return failures;
}

for (const [name, { transport }] of Object.entries({ ...protocols, thriftOverHttp })) {
  test(`in a container of 512 MiB, a client that reads gets a burst of 500 replies of 200 kB [${name}]`, () =>
    runIn(worldsOf(transport)["simulated network"] as MakeWorld, async (world) => {
      assert.deepEqual(await failuresOfBurst(world, 500), []);
    }));
}
