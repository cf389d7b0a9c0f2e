import assert from "node:assert/strict";
import { test } from "node:test";
import { RpcError, service, unary } from "@pipit/core";
import { seededRandom, virtualClock } from "@pipit/simulation";
import { ListeningTransport, type ScriptedCall } from "../../test/support/listening-transport.ts";
import type { ServerCall } from "../call/server-call.ts";
import { createServer } from "../create-server.ts";
import { MethodLimiter, MethodLimiters } from "./method-limiter.ts";

const timeoutMs = 1_000;
const workMs = 10;
const Work = service("limiter.Work", { run: unary<number, void>() });

/** Sends one worker twice the calls that it can serve, until the limiter notices. Each takes at least `leastMs`. */
function overload(leastMs = 0) {
  const limiter = new MethodLimiter();
  limiter.running = 500;
  for (let nowMs = workMs; nowMs < 10 * timeoutMs; nowMs += workMs) {
    const startMs = nowMs / 2 - leastMs;
    if (nowMs > startMs + timeoutMs) limiter.cancelled(nowMs, nowMs);
    else {
      limiter.inTime++;
      limiter.sampled(nowMs, startMs, startMs + timeoutMs, "in time");
    }
    if (limiter.isLimiting) return { limiter, nowMs };
  }
  return assert.fail("The overload was not detected");
}

/** Starts calls on an idle method until one is rejected. Returns how long they take to complete, to within one call. */
function queueMs(limiter: MethodLimiter, nowMs: number, timeLeftMs = timeoutMs, criticality: 0 | 1 | 2 = 1): number {
  limiter.running = 0;
  while (limiter.running < 1_000 && limiter.pushbackMs(nowMs, nowMs + timeLeftMs, criticality) === undefined) {
    limiter.running++;
  }
  return (limiter.running - 1) * workMs;
}

/** An overload that has outlasted its backlog. */
function lastingOverload(leastMs = 0) {
  const { limiter, nowMs } = overload(leastMs);
  queueMs(limiter, nowMs);
  return { limiter, nowMs };
}

test("calls may queue for 90 % of the timeout, for 40 % if the overload lasts, and longer if they are critical", () => {
  const waits = ([0, 1, 2] as const).map((criticality) => {
    const { limiter, nowMs } = overload();
    return [1, 2].map(() => queueMs(limiter, nowMs, timeoutMs, criticality));
  });
  assert.deepEqual(waits, [
    [670, 300],
    [900, 400],
    [950, 500],
  ]);
});

test("slow handlers may queue for half of their duration more, up to 75 % of the timeout, which is also the pushback", () => {
  const pushbacks = [0, 395, 595].map((leastMs) => {
    const { limiter, nowMs } = lastingOverload(leastMs);
    return limiter.pushbackMs(nowMs, nowMs + timeoutMs, 1);
  });
  assert.deepEqual(pushbacks, [400, 600, 750]);
});

test("a call with little time left gets a shorter queue, and its rejection is no sign of a lasting overload", () => {
  const waits = [500, 890, 900, 2000, 2001].map((timeLeftMs) => {
    const { limiter, nowMs } = overload();
    return [queueMs(limiter, nowMs, timeLeftMs), queueMs(limiter, nowMs)];
  });
  assert.deepEqual(waits, [
    [450, 900],
    [800, 900],
    [810, 400],
    [1800, 400],
    [9990, 900],
  ]);
});

test("after a rejection, calls of that criticality are rejected until a third of the limit is free", () => {
  const { limiter, nowMs } = lastingOverload();
  const admits = (running: number, criticality: 0 | 1 | 2 = 1): boolean =>
    Object.assign(limiter, { running }).pushbackMs(nowMs, nowMs + timeoutMs, criticality) === undefined;
  assert.deepEqual([admits(29, 0), admits(40, 2), admits(28), admits(27), admits(40)], [true, true, false, true, true]);
});

test("the limit is lifted 1.5 timeouts after the last rejection, or the last timeout in the backlog", () => {
  const isLimitingAfter = (
    ms: number,
    begin: typeof overload,
    event?: (limiter: MethodLimiter, atMs: number) => void,
  ) => {
    const { limiter, nowMs } = begin();
    event?.(limiter, nowMs + 500);
    Object.assign(limiter, { running: 0, inTime: limiter.inTime + 100 }).pushbackMs(
      nowMs + ms,
      nowMs + ms + timeoutMs,
      1,
    );
    return limiter.isLimiting;
  };
  const timeOut = (limiter: MethodLimiter, atMs: number): void => limiter.cancelled(atMs, atMs);
  assert.deepEqual(
    [1500, 1501].map((ms) => isLimitingAfter(ms, lastingOverload)),
    [true, false],
  );
  assert.deepEqual(
    [2000, 2001].map((ms) => isLimitingAfter(ms, lastingOverload, queueMs)),
    [true, false],
  );
  assert.deepEqual(
    [overload, lastingOverload].map((begin) => isLimitingAfter(2000, begin, timeOut)),
    [true, false],
  );
});

test("the limit is lifted if the backlog has not shrunk after one timeout, and needs new evidence to return", () => {
  const isLimitingAfter = (ms: number, running: number): boolean => {
    const { limiter, nowMs } = overload();
    Object.assign(limiter, { running }).pushbackMs(nowMs + ms, nowMs + ms + timeoutMs, 1);
    return limiter.isLimiting;
  };
  assert.deepEqual(
    [isLimitingAfter(999, 500), isLimitingAfter(1000, 499), isLimitingAfter(1000, 500)],
    [true, true, false],
  );
  const { limiter, nowMs } = overload();
  limiter.sampled(nowMs, nowMs - 100, nowMs + 900, "in time");
  for (let ms = 0; ms < 500; ms += workMs) limiter.cancelled(nowMs + ms, nowMs + ms);
  assert.equal(limiter.isLimiting, false);
});

test("the limit follows the goodput, and is lifted if that falls to a third of the first capacity", () => {
  const waitsAfter = (...successesPerSecond: number[]): number[] => {
    const { limiter, nowMs } = lastingOverload();
    return successesPerSecond.map((successes, second) => {
      limiter.inTime += successes;
      return queueMs(limiter, nowMs + 1000 * (second + 1));
    });
  };
  assert.deepEqual(
    [waitsAfter(201, 101), waitsAfter(1, 18), waitsAfter(1, 16)],
    [
      [600, 500],
      [200, 130],
      [200, 9990],
    ],
  );
});

test("the limit is lifted when a call from before it overtakes the backlog, unless that is a cache hit", () => {
  const isLimitingAfter = (startMs: number, durationMs: number): boolean => {
    const { limiter, nowMs } = overload();
    limiter.sampled(nowMs + startMs + durationMs, nowMs + startMs, nowMs + startMs + timeoutMs, "in time");
    return limiter.isLimiting;
  };
  assert.deepEqual(
    [19, 20, 249, 250].map((durationMs) => isLimitingAfter(-1, durationMs)),
    [true, false, false, true],
  );
  assert.equal(isLimitingAfter(0, 100), true);
});

test("a handler is late if it outlasts its timeout by more than a tenth", () => {
  const limiter = new MethodLimiter();
  const counts = [1099, 1101].map(
    (durationMs) => (limiter.sampled(durationMs, 0, timeoutMs, "cancelled"), limiter.late),
  );
  assert.deepEqual(counts, [0, 1]);
});

test("an answer after the assumed timeout shows a queue only if it takes twice as long as usual", () => {
  const isLimitingAfter = (lastMs: number): boolean => {
    const limiter = new MethodLimiter();
    // Durations grow to the timeout, with a mean of half of it.
    for (let nowMs = workMs; nowMs <= 2000; nowMs += workMs) {
      const startMs = nowMs === 2000 ? nowMs - lastMs : nowMs / 2;
      limiter.inTime++;
      limiter.sampled(nowMs, startMs, startMs + timeoutMs, "in time");
    }
    for (let nowMs = 2000; nowMs < 2500; nowMs += workMs) limiter.cancelled(nowMs, nowMs);
    return limiter.isLimiting;
  };
  assert.deepEqual([1000, 1002, 1010].map(isLimitingAfter), [true, false, true]);
});

interface Callers {
  /** After how long callers leave, if ever. */
  readonly leaveMs?: number;
  readonly deadlineMs?: number;
  /** The code with which each handler fails, after a nested call has failed with `nested`. */
  readonly failedWith?: string;
  readonly nested?: string;
  /** Of how many calls one is timed. */
  readonly stride?: number;
}

/** Sends a worker a call every 100 ms, of which each takes 200 ms. Returns whether any call is shed. */
function isShed({ leaveMs, deadlineMs = Number.POSITIVE_INFINITY, failedWith, nested, stride = 1 }: Callers): boolean {
  const limiters = new MethodLimiters();
  const calls: ServerCall[] = [];
  let nowMs = 0;
  const shared = {
    entry: { method: Work.methods.run },
    core: { clock: { now: () => nowMs } },
    incoming: { criticality: 1 },
    failedWith,
  };
  for (let index = 0; index < 500; index++, nowMs += 100) {
    const arrivedAtMs = index % stride === 0 ? nowMs : undefined;
    const call = {
      ...shared,
      arrivedAtMs,
      deadlineMs: nowMs + deadlineMs,
      hasNestedFailure: (code: string) => code === nested,
    } as unknown as ServerCall;
    if (limiters.pushbackMs(call) !== undefined) return true;
    limiters.started(call);
    calls.push(call);
    const leaving = leaveMs === undefined ? -1 : index - leaveMs / 100;
    if (leaving >= index / 2) limiters.cancelled(Object.assign(calls[leaving] as ServerCall, { cancelled: true }));
    if (index % 2 === 1) limiters.ended(calls[(index - 1) / 2] as ServerCall);
  }
  return false;
}

const overloads: [name: string, Callers, isShed: boolean][] = [
  ["callers without a deadline leave after 7.5 s", { leaveMs: 7500 }, true],
  ["callers without a deadline leave before 7.5 s", { leaveMs: 7400 }, false],
  ["callers without a deadline leave, and only some calls are timed", { leaveMs: 9000, stride: 3 }, true],
  ["callers leave after three quarters of their timeout", { deadlineMs: 8000, leaveMs: 6000 }, true],
  ["callers leave before three quarters of their timeout", { deadlineMs: 8000, leaveMs: 5900 }, false],
  ["handlers end late, and no timer has fired", { deadlineMs: 8000 }, true],
  ["handlers fail by themselves", { deadlineMs: 8000, failedWith: "unavailable" }, true],
  [
    "handlers get an answer from a dependency",
    { deadlineMs: 8000, failedWith: "not_found", nested: "not_found" },
    true,
  ],
  [
    "handlers give up on a lost dependency",
    { deadlineMs: 8000, failedWith: "unavailable", nested: "unavailable" },
    false,
  ],
  [
    "handlers give up on a silent dependency",
    { deadlineMs: 8000, failedWith: "deadline_exceeded", nested: "deadline_exceeded" },
    false,
  ],
];
for (const [name, callers, expected] of overloads) {
  test(`a growing queue is ${expected ? "shed" : "not shed"} if ${name}`, () =>
    assert.equal(isShed(callers), expected));
}

test("calls with much more time are shed only if the limit is reached again after the backlog has drained", () => {
  const { limiter, nowMs } = overload();
  const admits = (running: number, timeLeftMs: number): boolean => {
    limiter.running = running;
    return limiter.pushbackMs(nowMs, nowMs + timeLeftMs, 1) === undefined;
  };
  const duringOverload = () => [admits(10_000, timeoutMs), admits(10_000, 3 * timeoutMs)];
  assert.deepEqual(duringOverload(), [false, true]);
  assert.equal(admits(0, timeoutMs), true);
  assert.deepEqual(duringOverload(), [false, false]);
});

/** Starts a server whose requests say how long they take. With `isSerial`, its handlers run one at a time. */
async function start(isSerial: boolean) {
  const clock = virtualClock();
  const sleep = (ms: number) => new Promise<void>((resolve) => clock.after(ms, resolve));
  let queue = Promise.resolve();
  const run = (ms: number) => (isSerial ? (queue = queue.then(() => sleep(ms))) : sleep(ms));
  const server = createServer({ clock }).handle(Work, { run });
  const transport = new ListeningTransport();
  await server.listen({ transport });
  return {
    clock,
    transport,
    rejected: () => server.stats().calls.refused,
    /** Makes a call without a deadline, whose caller leaves after `patienceMs`, if given. */
    visit(durationMs: number, patienceMs: number | undefined): ScriptedCall {
      const call = transport.call(Work.methods.run, durationMs);
      const leave = (): void => {
        if (!call.open) return;
        call.open = false;
        call.handler?.onCancel(new RpcError("cancelled", "The caller left"));
      };
      if (patienceMs !== undefined) clock.after(patienceMs, leave);
      return call;
    },
  };
}

/** After some healthy traffic, sends three times the capacity for a minute. One caller in five never leaves. */
async function spike({ clock, visit, rejected }: Awaited<ReturnType<typeof start>>) {
  for (let count = 0; count < 50; count++) {
    visit(200, undefined);
    await clock.advance(400);
  }
  const calls = [];
  for (let count = 0; count < 900; count++) {
    calls.push(visit(200, count % 5 === 0 ? undefined : 10_000));
    await clock.advance(66);
  }
  return { served: calls.filter(({ ended }) => ended === "reply").length, rejected: rejected() };
}

test("a spike of callers without a deadline is shed, although some of them are patient", async () => {
  const server = await start(true);
  await spike(server);
  // Without load shedding, the backlog would last for two more minutes.
  await server.clock.advance(20_000);
  const call = server.visit(200, 1_000);
  await server.clock.advance(1_000);
  assert.equal(call.ended, "reply");
});

test("calls with a deadline that have ended do not count against the limit of calls without one", async () => {
  const used = await start(true);
  for (let count = 0; count < 100; count++) {
    used.transport.call(Work.methods.run, 1, { deadlineMs: used.clock.now() + timeoutMs });
    await used.clock.advance(10);
  }
  assert.deepEqual(await spike(used), await spike(await start(true)));
});

test("a method that always takes 20 s or more is not shed because many callers leave", async () => {
  const { clock, visit, rejected } = await start(false);
  const random = seededRandom(3);
  const share = (): number => random.u32() / 2 ** 32;
  // Without a queue, it gets a little faster, as a backlog does that drains. A few calls are cache hits.
  for (let count = 0; count < 750; count++) {
    const durationMs = share() < 0.05 ? 20 : Math.min(24_000, Math.max(20_000, 26_000 - 13 * count));
    visit(durationMs, share() < 0.4 ? 8_000 + 12_000 * share() : undefined);
    await clock.advance(400 * share());
  }
  assert.equal(rejected(), 0);
});
