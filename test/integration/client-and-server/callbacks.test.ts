// Runs in its own process: diagnostics channels are process-wide.
// Lets each function that a user gives to a client, a server or a call use Pipit again, while Pipit is running it.
import assert from "node:assert/strict";
import { test } from "node:test";
import { isRpcError } from "pipit";
import { createTransport } from "@pipit/protocol";
import { sampleOf } from "../../../tooling/sample.ts";
import { captureWarnings } from "../../../tooling/warnings.ts";
import { place } from "../../../packages/conformance/test/support/async-context.ts";
import { Probe } from "../../../packages/conformance/test/support/contracts.ts";
import { workingHook } from "../../../packages/conformance/test/support/failing-hook.ts";
import { runIn } from "../../../packages/conformance/test/support/suite.ts";
import { type CallRow, callRows, message } from "../../../packages/conformance/test/support/user-functions-in-calls.ts";
import { allowing, Scene } from "../../../packages/conformance/test/support/user-functions-scene.ts";
import { type MakeWorld, type World, worldsOf } from "../../../packages/conformance/test/support/world.ts";
import { StackMonitor } from "./stack-monitor.ts";

const actions = ["make a call", "cancel the calls", "call close()"] as const;
const conditions = ["healthy", "refusing", "closing"] as const;

/** The new calls run most of the functions again, so there must be an end. */
const maxNewCalls = 8;
/** Without a recursion, the deepest stack has 112 frames: an intercepted handler ends a call, which closes the client. */
const maxStackDepth = 130;

interface Cell {
  readonly row: CallRow;
  readonly side: "client" | "server";
  readonly action: (typeof actions)[number];
  readonly condition: (typeof conditions)[number];
}

const sides: Readonly<Record<string, Cell["side"]>> = {
  call: "client",
  client: "client",
  handler: "server",
  server: "server",
};

let turn = 0;
for (const row of callRows) {
  const side = sides[row.context];
  if (side === undefined) continue;
  // No call reaches the functions of a server whose connections are refused.
  const reached = conditions.filter((condition) => side === "client" || condition !== "refusing");
  const cells = actions.flatMap((action) => reached.map((condition) => ({ row, side, action, condition })));
  for (const cell of sampleOf(cells, turn++)) {
    test(`${row.name} may ${cell.action}, with a ${cell.condition} server`, () => {
      const dialTimes: number[] = [];
      return runIn(recordingDials(dialTimes), (world) => reenter(world, cell, dialTimes));
    });
  }
}

function recordingDials(times: number[]): MakeWorld {
  return worldsOf((streams) =>
    createTransport({
      name: streams.name,
      listen: (...given) => streams.listen(...given),
      connect(address, options) {
        // A gateway's row has a second client, which stays open.
        if (place.getStore() !== "setup") times.push(options.clock.now());
        return streams.connect(address, options);
      },
    }),
  )["memory"] as MakeWorld;
}

async function reenter(world: World, { row, side, action, condition }: Cell, dialTimes: readonly number[]) {
  await using warnings = await captureWarnings();
  using stack = new StackMonitor();
  let runs = 0;
  const hook = workingHook(() => {
    runs++;
    stack.record();
    act();
  });
  const onIdentify = (): void => {
    if (condition === "closing") void server.close({ graceMs: 10 });
  };
  using scene = new Scene(world, row, hook, { onIdentify });
  const { client } = scene;
  const server = scene.server();

  const controller = new AbortController();
  const options = { signal: controller.signal, timeoutMs: 300 };
  const newCalls: Promise<unknown>[] = [];
  const closings = new Set<Promise<void>>();
  let isCalling = false;
  const act = {
    "make a call"() {
      // A function that calls from within its own call would recurse by the user's fault.
      if (isCalling || newCalls.length >= maxNewCalls) return;
      isCalling = true;
      newCalls.push(allowing(row.next, client.call(Probe.methods.plain, message, options)).catch((error) => error));
      isCalling = false;
    },
    "cancel the calls": () => controller.abort(),
    "call close()": () => closings.add((side === "client" ? client : server).close({ graceMs: 0 })),
  }[action];

  // `listen` rejects if one of its functions closes the server.
  const address = await world.run(scene.listen(server)).catch((error) => assert.match(error.message, /Cannot listen/));
  if (condition === "refusing") world.faults.refuse(`${address?.host}:${address?.port}`);
  const calls = scene.call("bob", options);
  // The function must also act while other calls are in flight.
  if (calls.length === 1) calls.push(...scene.call("carol", options), ...scene.call("dave", options));
  const ends = await world.run(Promise.all(calls.map((call) => call.catch((error) => error))));
  // Some functions run after their call has ended.
  if (condition === "healthy") await world.until(() => runs > 0);
  await world.run(client.close());
  const dialCount = dialTimes.length;
  await world.run(server.close());
  ends.push(...(await world.run(Promise.all([...newCalls, ...closings]))));
  await world.pass(2000);

  stack.assertAtMost(maxStackDepth);
  const bugs = ends.filter((end) => end instanceof Error && (!isRpcError(end) || end.code === "internal"));
  assert.deepEqual([...bugs.map(String), ...(await warnings.messages())], []);
  assert.ok(closings.size <= 1, "close() started several shutdowns");
  assert.equal(dialTimes.length, dialCount, "a closed client connected");
  if (condition === "refusing") assert.deepEqual(dialTimes, [...new Set(dialTimes)], "a dial skipped the backoff");
  const [atClient, atServer] = [client.stats(), server.stats()];
  assert.deepEqual([atClient.inFlight, atClient.waiting, atServer.inFlight, atServer.queued], [0, 0, 0, 0]);
  assert.deepEqual(
    [atClient.calls.succeeded + atClient.calls.failed, atServer.connections],
    [atClient.calls.started, 0],
  );
}
