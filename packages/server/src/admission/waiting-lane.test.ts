import assert from "node:assert/strict";
import { test } from "node:test";
import { WaitingLane } from "./waiting-lane.ts";

test("a new call waits for as many calls of each connection as its own has queued", () => {
  const lane = new WaitingLane();
  const [greedy, modest, gone, fresh] = [{ running: 0 }, { running: 0 }, { running: 0 }, { running: 0 }];
  const left = { source: gone };
  for (const call of [...[greedy, greedy, greedy, greedy, modest].map((source) => ({ source })), left]) lane.add(call);
  assert.deepEqual([lane.delete(left), lane.delete(left), lane.delete({ source: modest })], [true, false, false]);
  assert.deepEqual(
    [fresh, modest, greedy].map((source) => lane.aheadOf(source)),
    [0, 2, 5],
  );
});

test("the call to evict is the newest of the longest queue, if that is long enough", () => {
  const lane = new WaitingLane();
  const [one, two] = [{ running: 0 }, { running: 0 }];
  const calls = [one, two, two, one, two].map((source) => ({ source }));
  for (const call of calls) lane.add(call);
  assert.deepEqual(
    [1, 3, 4].map((minCount) => lane.newestOfLargest(minCount) === calls[4]),
    [true, true, false],
  );
});
