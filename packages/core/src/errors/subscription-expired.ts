// The error with which a server ends an expired subscription. Only its message tells it from a handler's own
// `unavailable` on every protocol, so that is specified in docs/spec/wire-protocol.md, and must not change.
import { RpcError } from "./rpc-error.ts";

const message = "The subscription must be authenticated again";

/** Creates the error that ends an expired subscription. */
export function subscriptionExpiry(retryAfterMs: number | undefined): RpcError {
  return new RpcError("unavailable", message, { retryAfterMs });
}

/** Whether a server has sent the error of {@link subscriptionExpiry}. */
export function isSubscriptionExpiry({ serverMessage }: RpcError): boolean {
  return serverMessage === message;
}
