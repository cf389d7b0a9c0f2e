// Runs in its own process: async context tracking is process-wide.
// Checks the column `context` of the table of user-supplied functions.
import assert from "node:assert/strict";
import { test } from "node:test";
import { virtualClock } from "@pipit/simulation";
import { type PipitClient, RpcError, type ServerAddress } from "pipit";
import { place } from "../../../packages/conformance/test/support/async-context.ts";
import { Probe } from "../../../packages/conformance/test/support/contracts.ts";
import { FailingHook, throwing, workingHook } from "../../../packages/conformance/test/support/failing-hook.ts";
import { runIn } from "../../../packages/conformance/test/support/suite.ts";
import { type CallRow, callRows, message } from "../../../packages/conformance/test/support/user-functions-in-calls.ts";
import { otherRows } from "../../../packages/conformance/test/support/user-functions-outside-calls.ts";
import { Scene, type SceneOptions } from "../../../packages/conformance/test/support/user-functions-scene.ts";
import { type World, worlds } from "../../../packages/conformance/test/support/world.ts";
import { sampleOf } from "../../../tooling/sample.ts";
import { captureWarnings } from "../../../tooling/warnings.ts";

const users = ["alice", "bob", "carol"];

/** What goes wrong before the calls are answered, so that what belongs to them runs later than they are made. */
interface Trouble {
  /** Comes before the calls. */
  readonly before?: (world: World, client: PipitClient, addresses: readonly string[]) => Promise<unknown>;
  /** Comes right after the calls. */
  readonly after?: (world: World, addresses: readonly string[]) => void;
  /** How long the servers come later than the calls, in milliseconds. */
  readonly lateMs?: number;
  readonly client?: SceneOptions["client"];
  /** Runs at the end of the first attempt of each `safe` call. */
  readonly firstAttempt?: (world: World) => Promise<void>;
}

const troubles: Readonly<Record<string, Trouble>> = {
  "the first connection": {},
  "a reconnect": {
    async before(world, client, addresses) {
      // The row's handler may fail. The call opens a connection anyway.
      await world.run(Promise.allSettled([client.call(Probe.methods.plain, message, { timeoutMs: world.span(5000) })]));
      for (const address of addresses) world.faults.refuse(address);
      world.faults.reset();
      await world.pass(10);
    },
    after(world, addresses) {
      for (const address of addresses) world.faults.allow(address);
    },
  },
  "a wait": { lateMs: 20 },
  "a retry": { firstAttempt: () => Promise.reject(new RpcError("unavailable", "Try again")) },
  "a hedge": {
    client: { hedge: { initialDelayMs: 5 } },
    firstAttempt: ({ clock, span }) => new Promise((resolve) => clock.after(span(50), resolve)),
  },
};

const checkedRows = callRows.filter(({ context }) => context !== "unchecked");

for (const [turn, [name, trouble]] of Object.entries(troubles).entries()) {
  for (const [worldName, make] of sampleOf(Object.entries(worlds), turn)) {
    test(`each function runs in the context to which it belongs, also with ${name} [${worldName}]`, async () => {
      const problems: string[] = [];
      const check = (row: CallRow): Promise<unknown> =>
        runIn(make, (world) => checkCallRow(world, row, trouble)).catch((error: Error) =>
          problems.push(`${row.name}: ${error.message}`),
        );
      // Together, because the rows wait in real time over TCP.
      await Promise.all(checkedRows.filter((row) => row.isProcessWide !== true).map(check));
      for (const row of checkedRows) if (row.isProcessWide === true) await check(row);
      assert.ok(problems.length === 0, problems.join("\n"));
    });
  }
}

async function checkCallRow(world: World, row: CallRow, trouble: Trouble): Promise<void> {
  const seen = new Set<string | undefined>();
  const hook = workingHook(() => seen.add(place.getStore()));
  using scene = new Scene(world, row, hook, {
    client: trouble.client,
    afterSafeAttempt: ({ attempt }) => attempt === 1 && trouble.firstAttempt?.(world),
  });
  const servers = [scene.server(), scene.server()];
  const listen = (): Promise<ServerAddress[]> => world.run(Promise.all(servers.map((server) => scene.listen(server))));
  const addresses = trouble.lateMs === undefined ? (await listen()).map(({ host, port }) => `${host}:${port}`) : [];
  const isShared = row.context === "client" || row.context === "server";
  await trouble.before?.(world, scene.client, addresses);
  // Of the functions that belong to a call, only those of the users' calls count.
  if (!isShared) seen.clear();
  const calls = Promise.all(users.flatMap((user) => scene.call(user, { timeoutMs: world.span(5000) })));
  trouble.after?.(world, addresses);
  if (trouble.lateMs !== undefined) await world.pass(trouble.lateMs).then(listen);
  await world.run(calls);
  const expected = isShared
    ? [row.context]
    : users.map((user) => (row.context === "call" ? user : `handler of ${user}`));
  // Some functions run after their call has ended. If one never does, the assertion has the better message.
  await world.until(() => seen.size >= expected.length).catch(() => undefined);
  assertContexts(seen, expected);
}

for (const row of otherRows) {
  if (row.context === "unchecked") continue;
  test(`${row.name} runs in the context of the ${row.context}`, async (t) => {
    await using _ = await captureWarnings();
    t.mock.method(process.stderr, "write", () => true);
    const seen = new Set<string | undefined>();
    const hook = new FailingHook(throwing, () => seen.add(place.getStore()));
    await place.run("call", () => row.check(hook, virtualClock()));
    assertContexts(seen, [row.context]);
  });
}

function assertContexts(seen: ReadonlySet<string | undefined>, expected: readonly string[]): void {
  const actual = [...seen].map(String).sort();
  assert.deepEqual(actual, expected, `Ran in the contexts [${actual.join(", ")}], expected [${expected.join(", ")}]`);
}
