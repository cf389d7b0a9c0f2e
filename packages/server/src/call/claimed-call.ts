import { RpcError } from "@pipit/core";

/** A `once` call's claim on its idempotency key: `new`, then `handled` once the handler starts, or `released`. */
export interface ClaimedCall {
  readonly transaction: unknown;
  state: "new" | "handled" | "released";
}

/**
 * Records that the handler of a `once` call is starting, so its idempotency key stays reserved. Call it first.
 *
 * @throws RpcError if the key was already released, since another attempt may be running by now
 */
export function beginHandler(claimed: ClaimedCall): void {
  if (claimed.state === "released") {
    throw new RpcError(
      "cancelled",
      "Cannot run the handler: the call was already rejected and its idempotency key released",
    );
  }
  claimed.state = "handled";
}
