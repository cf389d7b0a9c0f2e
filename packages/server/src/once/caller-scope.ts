import { type Peer, RpcError } from "@pipit/core";
import { describeValue, ignoreRejection, methodPath, printWarning } from "@pipit/core/internal";
import type { Call } from "../call/call.ts";

/**
 * Returns the function that names the caller of a `once` call. Idempotency keys are scoped by this name, so callers
 * with different names never get each other's replies. Reply stores persist it: it must not change between releases.
 */
export function callerScope(callerKey: ((peer: Peer) => string) | undefined): (call: Call) => string {
  let hasWarned = false;
  return (call) => {
    const key = callerKey === undefined ? undefined : checked(callerKey(call.peer));
    const { userId } = call;
    // Without the connection, so that a retry through another gateway or with a renewed certificate finds its reply.
    if (userId !== undefined) return JSON.stringify({ user: userId, key });
    if (!hasWarned && call.hasMetadata === true && call.metadata.has("authorization")) {
      hasWarned = true;
      printWarning(
        `A call of the at-most-once method ${methodPath(call.method)} has authorization metadata, but the server ` +
          "does not know its user. Users who send the same idempotency key get the same reply. Set the identify option",
        "PipitWarning",
      );
    }
    return key ?? connectionScope(call);
  };
}

/**
 * The default `callerKey`. Rejects an identity that is not a string, since callers must never share keys by accident.
 * An empty identity counts as none: all certificates without a common name have it.
 */
function connectionScope({ peer, incoming }: Call): string {
  if (typeof peer.identity === "string" && peer.identity !== "") return peer.identity;
  const { certificate } = incoming.peer;
  if (certificate !== undefined) return certificate.fingerprint256;
  if (peer.identity === undefined || peer.identity === "") return "";
  throw new RpcError(
    "failed_precondition",
    "Cannot scope the idempotency key: the peer identity is not a string. Set the server option callerKey",
  );
}

/**
 * Checks the result of `callerKey`. All callers for whom it is `undefined` or a promise would share their keys. Untyped
 * programs also return numbers and objects, which work as names if their JSON, which the store compares, differs.
 */
function checked(name: string): string {
  ignoreRejection(name);
  if (typeof name === "string" || !/^(undefined|null|\{\}|\[\])$/.test(JSON.stringify(name))) return name;
  throw new TypeError(`Option callerKey returned ${describeValue(name)}, expected a string`);
}
