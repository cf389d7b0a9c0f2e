import assert from "node:assert/strict";
import type { RpcError } from "@pipit/core";

/** Resolves with the error of a call that must fail. */
export function errorOf(call: Promise<unknown>): Promise<RpcError> {
  return call.then(
    () => assert.fail("The call succeeded"),
    (error: RpcError) => error,
  );
}
