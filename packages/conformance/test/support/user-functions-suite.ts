import assert from "node:assert/strict";
import { test, type TestContext } from "node:test";
import { virtualClock } from "@pipit/simulation";
import { type CallEnd, isRpcError } from "pipit";
import { Probe } from "./contracts.ts";
import { FailingHook, type FailureMode, secret } from "./failing-hook.ts";
import type { ProtocolUnderTest } from "./suite.ts";
import { protocols } from "./protocols.ts";
import { type CallRow, callRows, message } from "./user-functions-in-calls.ts";
import { otherRows } from "./user-functions-outside-calls.ts";
import { callOf, serverOf } from "./user-functions-scene.ts";
import { type MakeWorld, type World, worldsOf } from "./world.ts";

const timeoutMs = 1000;

/** Defines a test for each row, on each protocol if the row takes part in a call. */
export function testUserFunctions(modes: readonly FailureMode[]): void {
  for (const [name, protocol] of Object.entries(protocols)) {
    for (const row of callRows) {
      if (row.result === undefined || row.needs?.some((need) => protocol.cannot.includes(need)) === true) continue;
      test(`${row.name} [${name}]`, (t) => inEachMode(t, modes, (hook) => checkCall(row, hook, protocol)));
    }
  }
  for (const row of otherRows) {
    const applicable = modes.filter((mode) => row.except?.(mode) !== true);
    test(row.name, (t) => inEachMode(t, applicable, (hook) => row.check(hook, virtualClock())));
  }
}

/** Runs `check` in each mode, and fails on any uncaught exception or unhandled rejection. */
async function inEachMode(
  t: TestContext,
  modes: readonly FailureMode[],
  check: (hook: FailingHook) => Promise<void>,
): Promise<void> {
  t.mock.method(process.stderr, "write", () => true); // Node still formats each warning
  const problems: string[] = [];
  for (const mode of modes) {
    const restores = ["uncaughtException", "unhandledRejection"].map((event) =>
      replaceListeners(event, () => problems.push(`${mode.name}: ${event}`)),
    );
    const hook = new FailingHook(mode);
    try {
      await check(hook);
      assert.ok(hook.failures > 0, "The function was never called");
    } catch (error) {
      problems.push(`${mode.name}: ${error instanceof assert.AssertionError ? error.message : "the check threw"}`);
    }
    hook.recover();
    await new Promise((resolve) => setImmediate(resolve));
    for (const restore of restores) restore();
  }
  assert.ok(problems.length === 0, problems.join("\n"));
}

/** The test runner's own listeners cannot print the values that some modes throw. */
function replaceListeners(event: string, listener: () => void): () => void {
  const emitter: NodeJS.EventEmitter = process;
  const earlier = emitter.listeners(event) as (() => void)[];
  emitter.removeAllListeners(event).on(event, listener);
  return () => {
    emitter.off(event, listener);
    for (const each of earlier) emitter.on(event, each);
  };
}

async function checkCall(row: CallRow, hook: FailingHook, { transport, cannot }: ProtocolUnderTest): Promise<void> {
  const world = (worldsOf(transport)["memory"] as MakeWorld)();
  const { kind } = hook.mode;
  const setup = row.setup(hook, world);
  const { registry, filter } = setup;
  // With one slot, a leaked slot fails the next call. Without deadlines, the server cannot know that a call has ended.
  const mayKeepSlot = kind === "hangs" && (row.keepsSlot === true || cannot.includes("deadlines"));
  let handled = 0;
  const strict = cannot.includes("keys") ? ({ except: ["once-key"] } as const) : undefined;
  const serverOptions = { maxConcurrentCalls: mayKeepSlot ? 100 : 1, registry, strict, ...setup.server };
  const server = serverOf(world, setup, serverOptions, () => (handled++, message));
  const address = await world.listen(server);
  const client = world.client(registry === undefined ? address : { registry, filter }, setup.client);
  if (setup.clientInterceptor !== undefined) client.use(setup.clientInterceptor);
  const ends: CallEnd[] = [];
  const options = { timeoutMs, onEnd: (end: CallEnd) => void ends.push(end), ...setup.options };
  const call = (): Promise<unknown> => callOf(setup, client, options);

  const result = await resultOf(world, call());
  assert.equal(result, typeof row.result === "string" ? row.result : row.result?.[kind]);
  if (result === "rethrown") assert.ok(!ends.some(({ error }) => error === undefined), "onEnd reported a success");
  await world.pass(timeoutMs);
  if (row.isGuard === true) assert.equal(handled, 0, "The handler ran although its guard failed");

  hook.recover();
  // Long enough for every backoff. A new instance makes the registry publish a snapshot.
  await registry?.register({ id: "idle", service: Probe.name, host: "127.0.0.1", port: 1, weight: 0 });
  await world.pass(15_000);
  if (row.isGuard === true) assert.equal(handled, 0, "The handler ran after its call had ended");
  assert.equal(await resultOf(world, call()), row.next ?? "ok", "The next call");
  assert.equal(client.stats().inFlight, 0);
  if (!mayKeepSlot && setup.server?.maxConcurrentCalls === undefined) assert.equal(server.stats().inFlight, 0);
  await world.run(client.close());
  await world.run(server.close());
}

/** How the call has ended by its deadline. */
async function resultOf(world: World, call: Promise<unknown>): Promise<string> {
  let result = "pending";
  call.then(
    () => (result = "ok"),
    (error: unknown) => {
      if (!isRpcError(error)) result = "rethrown";
      else result = error.code === "internal" && error.message.includes(secret) ? "leaked the error" : error.code;
    },
  );
  await world.pass(timeoutMs + 50);
  return result;
}
