import assert from "node:assert/strict";
import { test } from "node:test";
import { decodeDetails, encodeDetails } from "./error-details.ts";

const details = [
  { typeUrl: "type.googleapis.com/google.rpc.RetryInfo", value: Uint8Array.of(1, 2, 3) },
  { typeUrl: "type.googleapis.com/google.rpc.ErrorInfo", value: Uint8Array.of(4, 5) },
];

for (const [kind, borrow] of [
  ["Uint8Array", (bytes: Uint8Array) => Uint8Array.from(bytes)],
  ["Buffer", (bytes: Uint8Array) => Buffer.from(bytes)],
] as const) {
  test(`decoded details keep their values when the transport reuses its ${kind}`, () => {
    const borrowed = borrow(encodeDetails(details) ?? assert.fail("not encoded"));
    const decoded = decodeDetails(borrowed);
    borrowed.fill(0xff);
    assert.deepEqual(decoded, details);
  });
}
