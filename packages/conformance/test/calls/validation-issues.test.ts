import assert from "node:assert/strict";
import { test } from "node:test";
import { issuesDetail } from "@pipit/core/internal";
import { array, issuesOf, RpcError, string, struct } from "pipit";
import { parseProto, protobuf } from "pipit/protobuf";

const proto = parseProto(`
  syntax = "proto3";
  message BadRequest {
    message FieldViolation { string field = 1; string description = 2; string reason = 3; }
    repeated FieldViolation field_violations = 1;
  }`);
const Violation = struct({ field: string, description: string, reason: string });
const BadRequest = protobuf(struct({ fieldViolations: array(Violation) }), proto, "BadRequest");
const violation = { field: "lines[2].price", description: "é".repeat(100), reason: "" };
const issue = { path: ["lines", 2, "price"], message: violation.description };
const { typeUrl, value } = issuesDetail([issue]);
const errorWith = (bytes: Uint8Array): RpcError =>
  new RpcError("invalid_argument", "", { details: [{ typeUrl, value: bytes }] });

test("issues are sent as a google.rpc.BadRequest, and read from one", () => {
  assert.deepEqual(BadRequest.decode(value), { fieldViolations: [violation] });
  assert.deepEqual(issuesOf(errorWith(BadRequest.encode({ fieldViolations: [{ ...violation, reason: "LOW" }] }))), [
    issue,
  ]);
});

test("issuesOf returns nothing for other values and for truncated details", () => {
  for (const other of [undefined, new Error("a"), new RpcError("internal", "a")]) assert.deepEqual(issuesOf(other), []);
  for (let end = 0; end < value.length; end++) assert.deepEqual(issuesOf(errorWith(value.subarray(0, end))), []);
  assert.deepEqual(issuesOf(errorWith(new Uint8Array(400).fill(255))), []);
});
