import assert from "node:assert/strict";
import { test } from "node:test";
import { virtualClock } from "@pipit/simulation";
import { HeapPart, HeapQueue } from "./heap-queue.ts";

/** A queue whose requests take percents of its part. Each records its state, and runs until `end` is called. */
function createRig() {
  const clock = virtualClock();
  const part = new HeapPart(1 / 4);
  const queue = new HeapQueue(part);
  function add(percent: number, { deadlineMs = Infinity, isStuck = false } = {}) {
    const bytes = Math.floor((part.limitBytes * percent) / 100);
    const request = { state: "waiting", end: (): unknown => undefined };
    function start(): void {
      request.state = "running";
      request.end = queue.hold(bytes, { isStuck, mayNeverEnd: true });
    }
    if (queue.isFreeFor(bytes)) start();
    else request.end = queue.enqueue({ bytes, deadlineMs, start, refuse: ({ code }) => (request.state = code) }, clock);
    return request;
  }
  async function end(request: { end(): unknown }): Promise<void> {
    request.end();
    await clock.advance(0);
  }
  return { clock, add, end };
}

const statesOf = (...requests: { state: string }[]): string[] => requests.map(({ state }) => state);

test("requests run together up to the limit, a larger one runs alone, and none overtakes another", async () => {
  const { add, end } = createRig();
  const [first, second, large, last] = [add(60), add(40), add(500), add(1)];
  await end(first);
  assert.deepEqual(statesOf(second, large, last), ["running", "waiting", "waiting"]);
  await end(second);
  assert.deepEqual(statesOf(large, last), ["running", "waiting"]);
  await end(large);
  assert.equal(last.state, "running");
});

test("a request that is withdrawn never starts, and lets the next one start", async () => {
  const { add, end, clock } = createRig();
  const [first, withdrawn, last] = [add(60), add(60), add(40)];
  await end(withdrawn);
  assert.equal(last.state, "running");
  await end(first);
  assert.deepEqual([withdrawn.state, clock.waitingCount], ["waiting", 0]);
});

test("after two minutes behind the same work, only requests without a deadline are refused", async () => {
  const { add, clock } = createRig();
  add(60);
  const waiting = [add(500), add(60, { deadlineMs: 600_000 }), add(60)];
  await clock.advance(119_999);
  assert.deepEqual(statesOf(...waiting), ["waiting", "waiting", "waiting"]);
  await clock.advance(1);
  assert.deepEqual(statesOf(...waiting), ["resource_exhausted", "waiting", "resource_exhausted"]);
});

test("no request is refused in a long queue that moves", async () => {
  const { add, end, clock } = createRig();
  const [first, second, third] = [add(100), add(100), add(100)];
  for (const request of [first, second]) {
    await clock.advance(110_000);
    await end(request);
  }
  assert.equal(third.state, "running");
});

test("behind stuck work, requests are refused after five seconds, unless other work will make room", async () => {
  for (const [percent, expected] of [
    [60, "resource_exhausted"],
    [40, "waiting"],
  ] as const) {
    const { add, clock } = createRig();
    add(50, { isStuck: true });
    add(50);
    const waiting = add(percent, { deadlineMs: 600_000 });
    await clock.advance(5000);
    assert.equal(waiting.state, expected);
  }
});
