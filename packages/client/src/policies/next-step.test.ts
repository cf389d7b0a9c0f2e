import assert from "node:assert/strict";
import { test } from "node:test";
import { type CallFailure, RpcError } from "@pipit/core";
import { type NextStep, nextStep, type StepSituation } from "./next-step.ts";

const error = new RpcError("unavailable", "x");
const rejected: CallFailure = { error, handled: "no", refused: true, retriesReturned: 0 };
const refusedStream: CallFailure = { ...rejected, streamRefused: true };
const lost: CallFailure = { ...rejected, handled: "maybe", refused: false };
const waits = { waitsForReady: () => true };
const pinned = { idempotency: "once", mayHaveRun: true } as const;

const usual: StepSituation = {
  failure: rejected,
  idempotency: "none",
  mayHaveRun: false,
  sharedStore: false,
  replayable: true,
  untried: false,
  unreachable: false,
  instance: { id: "a", generation: "1" },
  resendCount: 0,
  waitsForReady: () => false,
};

test("a call fails over before it resends, resends before it waits, and waits before it backs off", () => {
  const table: [Partial<StepSituation>, NextStep][] = [
    [{ failure: refusedStream, ...waits, untried: true }, "fail over"],
    [{ failure: refusedStream, ...waits, resendCount: 2 }, "resend"],
    [{ failure: refusedStream, ...waits, resendCount: 3 }, "wait"],
    [{ failure: refusedStream, resendCount: 3 }, "back off"],
    [{ failure: refusedStream, ...waits, ...pinned, untried: true }, "back off, same instance"],
    [{ ...waits, unreachable: true }, "wait"],
    [{ unreachable: true }, "fail"],
    [{ ...waits, replayable: false }, "fail"],
    [{ ...waits, failure: lost }, "fail"],
  ];
  for (const [row, [facts, step]] of table.entries())
    assert.equal(nextStep({ ...usual, ...facts }), step, `row ${row}`);
});
