import assert from "node:assert/strict";
import { test } from "node:test";
import { type CallEnd, type Handled, RpcError, service, unary } from "@pipit/core";
import { CallLog } from "./call-log.ts";

const { get } = service("log.Test", { get: unary() }).methods;

function attemptOf(attempt: number, handled: Handled) {
  return { attempt, endpoint: "a:1", reason: "", startedAtMs: attempt, elapsedMs: 0, handled };
}

function endOf(error?: RpcError): CallEnd {
  const log = new CallLog();
  log.waited(5);
  return {
    metadata: undefined,
    trailers: undefined,
    record: log.record(get, "a:1", 0, undefined),
    ...(error && { error }),
  };
}

test("handled only rises, from no to maybe to yes", () => {
  const log = new CallLog();
  const steps = (["no", "maybe", "no", "yes", "maybe"] as const).map((one) => (log.addHandled(one), log.handled));
  assert.deepEqual(steps, ["no", "maybe", "maybe", "yes", "yes"]);
});

test("an inner call counts as maybe handled until it ends, even if that is late", () => {
  const error = new RpcError("unavailable", "Unsent", { handled: "no" });
  for (const [end, handled] of [
    [endOf(error), "no"],
    [endOf(), "yes"],
  ] as const) {
    const log = new CallLog();
    log.innerStarted();
    assert.equal(log.handledSoFar, "maybe");
    log.innerEndedLate(end);
    assert.deepEqual([log.handledSoFar, log.isInnerError(error)], [handled, handled === "no"]);
  }
});

test("the last successful inner call is decisive, or else the last one, and their waits add up", () => {
  const error = new RpcError("cancelled", "Lost the race");
  const ends = [endOf(error), endOf(error), endOf(), endOf(), endOf(error)];
  const log = new CallLog();
  const decisive = ends.map((end) => (log.innerEnded(end, 0), ends.indexOf(log.decisive as CallEnd)));
  assert.deepEqual([decisive, log.record(get, "", 0, undefined).waitedMs], [[0, 1, 2, 3, 3], 25]);
});

test("a shortened log keeps its latest entries, and the first older attempt that may have run", () => {
  for (const [second, kept] of [
    ["maybe", [1, 3, 4]],
    ["no", [0, 3, 4]],
  ] as const) {
    const log = new CallLog();
    for (const [index, handled] of (["no", second, second, "no", "no"] as const).entries()) {
      log.attempt(attemptOf(index, handled));
      log.decided({ type: "hedge", atMs: index });
    }
    log.keepLatest(2);
    assert.deepEqual(
      [log.attempts.map(({ attempt }) => attempt), log.decisions.map(({ atMs }) => atMs)],
      [kept, [3, 4]],
    );
  }
});

test("a record lists attempts in the order of their starts", () => {
  const log = new CallLog();
  for (const number of [2, 1]) log.attempt(attemptOf(number, "no"));
  assert.deepEqual(log.record(get, "", 0, undefined).attempts, [attemptOf(1, "no"), attemptOf(2, "no")]);
});
