import assert from "node:assert/strict";
import { test } from "node:test";
import { RpcError, service, unary } from "@pipit/core";
import { seededRandom, virtualClock } from "@pipit/simulation";
import { ListeningTransport, type ScriptedCall } from "../../test/support/listening-transport.ts";
import { createServer } from "../create-server.ts";
import { MethodLimiter } from "./method-limiter.ts";

const timeoutMs = 1_000;
const workMs = 10;

/** Sends one worker twice the calls that it can serve, until the limiter notices. */
function overload() {
  const limiter = new MethodLimiter();
  for (let nowMs = workMs; nowMs < 10 * timeoutMs; nowMs += workMs) {
    const startMs = nowMs / 2;
    const isLate = nowMs > startMs + timeoutMs;
    if (!isLate) limiter.inTime++;
    limiter.sampled(nowMs, startMs, startMs + timeoutMs, isLate ? "cancelled" : "in time");
    if (isLate) limiter.cancelled(nowMs, nowMs);
    if (limiter.isLimiting) return { limiter, nowMs };
  }
  return assert.fail("The overload was not detected");
}

test("while a backlog drains, more critical calls may queue longer, but none until it expires", () => {
  const longestWaitMs = (criticality: 0 | 1 | 2) => {
    const { limiter, nowMs } = overload();
    while (limiter.running < 1_000 && limiter.pushbackMs(nowMs, nowMs + timeoutMs, criticality) === undefined) {
      limiter.running++;
    }
    return limiter.running * workMs;
  };
  const [sheddable, usual, critical] = [longestWaitMs(0), longestWaitMs(1), longestWaitMs(2)];
  assert.ok(sheddable < usual && usual < critical && critical < timeoutMs, `${sheddable}, ${usual}, ${critical} ms`);
});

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

const Work = service("limiter.Work", { run: unary<number, void>() });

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
