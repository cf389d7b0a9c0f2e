import assert from "node:assert/strict";
import { test } from "node:test";
import { type Code, type Handled, type Idempotency, RpcError } from "@pipit/core";
import { subscriptionExpiry } from "@pipit/core/internal";
import { budgetForNestedCall, budgetForServer } from "./call-retries.ts";
import { errorKindOf, isExpiry, judgeRetry, resultOf, type RetrySituation } from "./retry-policy.ts";

interface Case {
  readonly code: Code;
  readonly handled: Handled;
  readonly refused?: boolean;
  readonly retryAfterMs?: number;
  readonly declared?: boolean;
}

function judge(of: Case, idempotency: Idempotency, more: Partial<RetrySituation> = {}): string {
  const { code, handled, refused = false, retryAfterMs, declared = false } = of;
  const error = new RpcError(code, "x", { retryAfterMs, ...(declared ? { error: "closed" } : {}) });
  return judgeRetry({
    failure: { error, handled, refused, retriesReturned: 0 },
    idempotency,
    replayable: true,
    untried: false,
    unreachable: false,
    instance: { id: "a", generation: "1" },
    mayHaveRun: false,
    sharedStore: false,
    ...more,
  });
}

test("calls are retried exactly as law 4 says", () => {
  const lost: Case = { code: "unavailable", handled: "maybe" };
  const down: Case = { code: "unavailable", handled: "yes" };
  const unsent: Case = { code: "unavailable", handled: "no" };
  const refused: Case = { code: "unimplemented", handled: "no", refused: true };
  const unproven: Case = { code: "unimplemented", handled: "maybe" };
  const pushed: Case = { code: "resource_exhausted", handled: "yes", retryAfterMs: 5 };
  const full: Case = { code: "resource_exhausted", handled: "yes" };
  const table: [Case, Idempotency, string, Partial<RetrySituation>?][] = [
    [lost, "none", "no"],
    [lost, "safe", "again"],
    [lost, "idempotent", "again"],
    [lost, "once", "same instance"],
    [lost, "once", "same instance", { untried: true }],
    [lost, "once", "no", { instance: undefined }],
    [lost, "once", "again", { sharedStore: true }],
    [unsent, "once", "elsewhere", { untried: true }],
    [unsent, "once", "same instance", { untried: true, mayHaveRun: true }],
    [unsent, "once", "no", { untried: true, mayHaveRun: true, instance: undefined }],
    [unsent, "once", "elsewhere", { untried: true, mayHaveRun: true, sharedStore: true }],
    [refused, "once", "no", { untried: true, mayHaveRun: true }],
    [down, "none", "no"],
    [down, "safe", "again"],
    [unsent, "none", "again"],
    [unsent, "none", "elsewhere", { untried: true }],
    [unsent, "none", "no", { unreachable: true }],
    [unsent, "none", "elsewhere", { unreachable: true, untried: true }],
    [refused, "none", "elsewhere", { untried: true }],
    [refused, "safe", "no"],
    [unproven, "none", "no", { untried: true }],
    [unproven, "once", "no", { untried: true, sharedStore: true }],
    [unproven, "safe", "elsewhere", { untried: true }],
    [unproven, "idempotent", "elsewhere", { untried: true }],
    [unproven, "safe", "no"],
    [{ ...unproven, handled: "yes" }, "safe", "no", { untried: true }],
    [pushed, "safe", "again"],
    [pushed, "none", "no"],
    [full, "safe", "no"],
    [lost, "safe", "no", { replayable: false }],
    [unsent, "safe", "no", { replayable: false, untried: true }],
    [{ ...down, declared: true }, "safe", "no", { untried: true }],
  ];
  for (const [of, idempotency, expected, more] of table) {
    assert.equal(judge(of, idempotency, more), expected, JSON.stringify([of, idempotency, more]));
  }
});

test("calls that fail with another code are never retried", () => {
  const others: Code[] = [
    "cancelled",
    "deadline_exceeded",
    "internal",
    "aborted",
    "not_found",
    "unknown",
    "data_loss",
    "invalid_argument",
  ];
  for (const code of others) {
    for (const handled of ["maybe", "yes"] as const)
      assert.equal(judge({ code, handled }, "safe", { untried: true }), "no");
  }
  // An answer that holds for all servers, though no handler ran.
  for (const code of [...others, "permission_denied", "unauthenticated"] as const)
    assert.equal(judge({ code, handled: "no" }, "safe", { untried: true }), "no");
});

test("a server's delay makes no other code than resource_exhausted retryable", () => {
  assert.equal(judge({ code: "internal", handled: "yes", retryAfterMs: 5 }, "safe"), "no");
});

test("a call that was refused as cancelled or too late does not go to another server", () => {
  for (const code of ["cancelled", "deadline_exceeded"] as const)
    assert.equal(judge({ code, handled: "no", refused: true }, "none", { untried: true }), "no");
});

test("a call that has not run is retried for a code that retry.codes lists", () => {
  assert.equal(judge({ code: "aborted", handled: "no" }, "none", { codes: ["aborted"] }), "again");
});

test("no retry is lost or doubled when a call tree shares its retries", () => {
  for (let left = 0; left <= 10; left++) {
    assert.ok(budgetForServer(left) + budgetForNestedCall(left) === left);
    assert.ok(left === 0 || budgetForServer(left) < left, "one is kept for a loss");
  }
});

test("a nested call takes at most 255 retries from a parent with unlimited ones, the most that a request can contain", () => {
  assert.equal(budgetForNestedCall(Number.POSITIVE_INFINITY), 255);
});

test("retry.codes replaces the default codes of a call that may have run", () => {
  const again = (code: Code) => judge({ code, handled: "yes" }, "safe", { codes: ["aborted"] });
  assert.deepEqual([again("aborted"), again("unavailable")], ["again", "no"]);
});

test("the balancer counts only a server's own faults against it", () => {
  const table: [Case, string, string?][] = [
    [{ code: "internal", handled: "yes", declared: true }, "ok", "application"],
    [{ code: "internal", handled: "yes" }, "failed"],
    [{ code: "deadline_exceeded", handled: "yes" }, "failed"],
    [{ code: "resource_exhausted", handled: "no", refused: true }, "failed"],
    [{ code: "unavailable", handled: "no" }, "failed"],
    [{ code: "unavailable", handled: "no", refused: true }, "refused"],
    [{ code: "cancelled", handled: "yes" }, "cancelled"],
    [{ code: "unimplemented", handled: "maybe" }, "refused"],
    [{ code: "unimplemented", handled: "yes" }, "ok"],
    [{ code: "unauthenticated", handled: "no" }, "refused", "denied"],
    [{ code: "permission_denied", handled: "yes" }, "ok", "denied"],
    [{ code: "unknown", handled: "maybe" }, "ok", "fault"],
    [{ code: "data_loss", handled: "yes" }, "ok", "fault"],
    [{ code: "not_found", handled: "yes" }, "ok", "application"],
  ];
  for (const [{ code, handled, refused = false, declared }, result, kind] of table) {
    const error = new RpcError(code, "x", declared ? { error: "closed" } : {});
    assert.equal(resultOf({ error, handled, refused, retriesReturned: 0 }), result, code);
    if (result !== "failed") assert.equal(errorKindOf(error), kind, code);
  }
  assert.equal(errorKindOf(new RpcError("unknown", "x", { raisedBy: "business exception" })), "application");
});

test("only the server's own notice counts as the expiry of a subscription", () => {
  const expires = (code: Code, handled: Handled, rest: object = {}): boolean => {
    const error = new RpcError(code, "x", { retryAfterMs: 0, serverMessage: subscriptionExpiry(0).message, ...rest });
    return isExpiry({ error, handled, refused: false, retriesReturned: 0 });
  };
  assert.deepEqual(
    [expires("unavailable", "yes"), expires("internal", "yes"), expires("unavailable", "no")],
    [true, false, false],
  );
  for (const rest of [{ error: "closed" }, { retryAfterMs: 1 }, { serverMessage: "Down" }])
    assert.equal(expires("unavailable", "yes", rest), false);
});
