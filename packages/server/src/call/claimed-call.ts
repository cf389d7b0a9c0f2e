import { RpcError } from "@pipit/core";

/** A `once` call's claim in the reply store: `new` until its handler starts, then `handled`, or else `released`. */
export interface ClaimedCall {
  readonly transaction: unknown;
  state: "new" | "handled" | "released";
}

/**
 * Must be called before the handler of a `once` call.
 *
 * @throws RpcError when the claim was released, since another attempt may be running by now
 */
export function beginHandler(claimed: ClaimedCall): void {
  if (claimed.state === "released") {
    throw new RpcError("cancelled", "The once call was already rejected, so its handler cannot run");
  }
  claimed.state = "handled";
}
