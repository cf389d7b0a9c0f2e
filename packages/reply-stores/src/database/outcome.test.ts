import assert from "node:assert/strict";
import { test } from "node:test";
import { Code, RpcError, type RpcErrorOptions } from "@pipit/core";
import { outcomeOf } from "./outcome.ts";

const codes = Object.values(Code);
const isStored = (thrown: unknown, code: Code, error?: string): boolean =>
  outcomeOf({ type: "error", code, message: "", error }, thrown).type === "rejected";

test("the handler's own error is stored only if its code is about the request", () => {
  assert.deepEqual(codes.filter((code) => isStored(new RpcError(code, ""), code)).sort(), [
    "already_exists",
    "data_loss",
    "failed_precondition",
    "invalid_argument",
    "not_found",
    "out_of_range",
    "permission_denied",
    "unauthenticated",
    "unimplemented",
  ]);
});

test("a declared error is stored, whatever its code", () => {
  for (const code of codes) assert.ok(isStored(new RpcError(code, ""), code, "declined"), code);
});

test("a bug is not stored, whatever code the caller gets", () => {
  for (const thrown of [new Error("bug"), { code: "not_found" }, undefined])
    for (const code of codes) assert.ok(!isStored(thrown, code), code);
});

test("the error of a nested call is not stored, even with another message", () => {
  const nested = Object.defineProperty(new RpcError("not_found", ""), "record", { value: { attempts: [] } });
  assert.ok(!isStored(nested, "not_found"));
  assert.ok(!isStored(RpcError.with(nested, "No such card", {}), "not_found"));
});

test("of the errors that a handler forwards or wraps, answers are stored, and faults are not", () => {
  const forwarded = (code: Code, options: RpcErrorOptions = {}): RpcError =>
    RpcError.forward(new RpcError(code, "text", { serverMessage: "text", handled: "yes", ...options }));
  const faults = [
    forwarded("unimplemented"),
    forwarded("data_loss"),
    forwarded("permission_denied", { raisedBy: "JSON page" }),
    forwarded("invalid_argument", { handled: "no" }),
    RpcError.from(new Error("Bad checksum"), "data_loss"),
  ];
  for (const error of faults) assert.ok(!isStored(error, error.code), error.code);
  const answers = [
    forwarded("not_found"),
    forwarded("invalid_argument"),
    forwarded("data_loss", { error: "declined" }),
    RpcError.from(new Error("Bad date"), "invalid_argument"),
  ];
  for (const error of answers) assert.ok(isStored(error, error.code, error.error), error.code);
});
