/*
 * A `message` keeps the fields that it does not declare as bytes in `$unknown`, and encoders write them back. Only gRPC,
 * Thrift and Dubbo pass them through a server, as their own libraries do. On other protocols, a request's bytes would set
 * fields of a backend that the contract leaves out, and a reply's would show those fields to the caller.
 *
 * Tested in packages/conformance/test/protocols/unknown-fields.test.ts.
 */
import { childrenOf, copyFilledDefaults, typeGraphOf, unknownKey } from "@pipit/codec/internal";
import type { IncomingCall } from "@pipit/core";
import { dataOf, entityConverter, type MessageConverter } from "@pipit/core/internal";

/** The call that receives a request. `ServerCall` imports this file, so it cannot be named here. */
interface Receiver {
  readonly incoming: IncomingCall;
  readonly entry: { readonly withoutUnknownFields?: MessageConverter | undefined };
}

/** Removes `$unknown` from a decoded request or stream item that has a codec or no type, unless the protocol keeps it. */
export function receivedRequest({ incoming, entry }: Receiver, request: unknown): unknown {
  const remove = entry.withoutUnknownFields;
  return remove === undefined || incoming.keepsUnknownFields === true ? request : remove(request);
}

/**
 * Returns a function that removes `$unknown` from a decoded request. It skips the messages of a codec that cannot hold any.
 * It also skips those of a validator, whose count of a request's values finds out whether there are bytes to remove.
 */
export function unknownFieldRemover(type: unknown): MessageConverter {
  const remove = entityConverter(type, { dataOf, dropsUnknownFields: true, onCopy: copyFilledDefaults });
  let isNeeded: boolean | undefined;
  return (message) => {
    // Recursive types are fully defined only on first use.
    isNeeded ??= mayHoldUnknownFields(type);
    return isNeeded ? remove(message) : message;
  };
}

/** Removes `$unknown` from a value of any type, such as a validator's message. `forward` does so on every protocol. */
export const withoutUnknownFields: MessageConverter = /* @__PURE__ */ unknownFieldRemover(undefined);

/** Whether a codec, or `undefined` for any value, has a place for `$unknown`. False for a validator. */
export function mayHoldUnknownFields(type: unknown): boolean {
  if (type === undefined) return true;
  const graph = typeGraphOf(type);
  if (graph === undefined) return false;
  return [graph.schema, ...graph.declarations.keys()].some((schema) => {
    if (typeof schema === "string") return schema === "any";
    if (schema.type === "struct" && schema.strict === true) return true;
    if (schema.type === "union" && schema.of.some(({ tag }) => tag === unknownKey)) return true;
    return childrenOf(schema).includes("any");
  });
}
