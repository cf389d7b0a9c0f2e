// Runs in its own process: async context tracking is process-wide.
import assert from "node:assert/strict";
import { test } from "node:test";
import { memoryRegistry, type PipitClient, type ServerAddress } from "pipit";
import { Probe } from "../../../packages/conformance/test/support/contracts.ts";
import { functionOptions } from "../../../packages/conformance/test/support/function-options.ts";
import {
  callAll,
  clientOf,
  type FirstAttempt,
  serverOf,
  watchChannels,
} from "../../../packages/conformance/test/support/every-function.ts";
import { holdsEverywhere } from "../../../packages/conformance/test/support/suite.ts";
import { functions, place, Seen, type Whose } from "../../../packages/conformance/test/support/async-context.ts";
import type { World } from "../../../packages/conformance/test/support/world.ts";

test("the table has every option that is a function or holds some", () => {
  const missing = functionOptions().filter((option) => !Object.hasOwn(functions, option));
  assert.deepEqual(missing, [], "Say in whose async context they run, and try them below");
});

const users = ["alice", "bob", "carol"];

/** What goes wrong before the calls are answered, so that what belongs to them runs later than they are made. */
interface Trouble {
  /** Comes before the calls: only what runs after it counts. */
  readonly before?: (world: World, client: PipitClient, addresses: readonly string[]) => Promise<unknown>;
  /** Comes right after the calls. */
  readonly after?: (world: World, addresses: readonly string[]) => void;
  /** How long the servers come later than the calls, in milliseconds. */
  readonly lateMs?: number;
  readonly firstAttempt?: FirstAttempt;
}

const troubles: Readonly<Record<string, Trouble>> = {
  "the first connection": {},
  "a reconnect": {
    async before(world, client, addresses) {
      await world.run(client.call(Probe.methods.plain, { text: "opens a connection" }));
      for (const address of addresses) world.faults.refuse(address);
      world.faults.reset();
      await world.pass(10);
    },
    after(world, addresses) {
      for (const address of addresses) world.faults.allow(address);
    },
  },
  "a wait": { lateMs: 20 },
  "a retry": { firstAttempt: "fails" },
  "a hedge": { firstAttempt: "is slow" },
};

holdsEverywhere((it) => {
  for (const [name, trouble] of Object.entries(troubles)) {
    it(`each function runs in the context to which it belongs, also with ${name}`, async (world) => {
      const seen = new Seen();
      const stopWatching = watchChannels(seen);
      try {
        const registry = memoryRegistry();
        const client = place.run("client", () => clientOf(world, registry, seen, trouble.firstAttempt));
        const servers = [1, 2].map(() =>
          place.run("server", () => serverOf(world, registry, seen, trouble.firstAttempt)),
        );
        const transport = seen.noting("ServerListenOptions.transport", world.transports.server);
        const listen = (): Promise<ServerAddress[]> =>
          world.run(Promise.all(servers.map((server) => place.run("who listens", () => server.listen({ transport })))));
        const addresses =
          trouble.lateMs === undefined ? (await listen()).map(({ host, port }) => `${host}:${port}`) : [];
        if (trouble.before !== undefined) {
          await trouble.before(world, client, addresses);
          seen.places.clear();
        }
        const all = Promise.all(users.flatMap((user) => place.run(user, () => callAll(world, client, user, seen))));
        trouble.after?.(world, addresses);
        if (trouble.lateMs !== undefined) {
          await world.pass(trouble.lateMs);
          await listen();
        }
        await world.run(all);
        check(seen, trouble);
      } finally {
        stopWatching();
      }
    });
  }
});

function check({ places }: Seen, trouble: Trouble): void {
  const expected: Partial<Record<Whose, readonly string[]>> = {
    call: users,
    handler: users.map((user) => `handler of ${user}`),
    client: ["client"],
    server: ["server"],
  };
  const wanted = Object.entries(functions).flatMap(([name, whose]) => {
    // What is shared need not run again after a reconnect.
    const isOnce = (whose === "client" || whose === "server") && trouble.before !== undefined;
    const where = expected[whose];
    return where === undefined || (isOnce && !places.has(name)) ? [] : [[name, where]];
  });
  const ran = [...places].map(([name, where]) => [name, [...where].sort()] as const);
  assert.deepEqual(Object.fromEntries(ran), Object.fromEntries(wanted));
}
