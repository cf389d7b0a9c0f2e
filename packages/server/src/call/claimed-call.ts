import { RpcError } from "@pipit/core";

/** The claim of a `once` call, before its handler begins (`new`), after that, or after the claim was released. */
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
    throw new RpcError("cancelled", "The once call was turned away before; its handler does not run any more");
  }
  claimed.state = "handled";
}
