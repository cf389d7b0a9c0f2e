/*
 * A `message` keeps the fields that it does not declare as bytes in `$unknown`, and encoders write them back. Only gRPC,
 * Thrift and Dubbo pass them through a server, as their own libraries do. On other protocols, a request's bytes would set
 * fields of a backend that the contract leaves out, and a reply's would show those fields to the caller.
 *
 * Tested in packages/conformance/test/protocols/unknown-fields.test.ts.
 */
import { childrenOf, isZodWithoutBytes, typeGraphOf, unknownKey } from "@pipit/codec/internal";
import type { IncomingCall } from "@pipit/core";
import { dataOf, entityConverter, type MessageConverter } from "@pipit/core/internal";

/** The call that receives a request. `ServerCall` imports this file, so it cannot be named here. */
interface Receiver {
  readonly incoming: IncomingCall;
  readonly entry: { readonly withoutUnknownFields?: MessageConverter | undefined };
}

/** Returns a decoded request or stream item as validators, interceptors and the handler get it. */
export function receivedRequest({ incoming, entry }: Receiver, request: unknown): unknown {
  const remove = entry.withoutUnknownFields;
  return remove === undefined || incoming.keepsUnknownFields === true ? request : remove(request);
}

/**
 * Returns a function that removes `$unknown` from a decoded request, or from the output of a validator. It skips the
 * messages of a type that cannot hold any.
 */
export function unknownFieldRemover(type: unknown): MessageConverter {
  const isCodec = "~def" in Object(type);
  const remove = entityConverter(isCodec ? type : undefined, { dataOf, dropsUnknownFields: true });
  let isNeeded: boolean | undefined;
  return (message) => {
    // Recursive types are fully defined only on first use.
    isNeeded ??= mayHoldUnknownFields(type);
    return isNeeded ? remove(message) : message;
  };
}

/** Removes `$unknown` from a value of any type, as `forward` does on every protocol. */
export const withoutUnknownFields: MessageConverter = /* @__PURE__ */ unknownFieldRemover(undefined);

function mayHoldUnknownFields(type: unknown): boolean {
  if (type === undefined) return true;
  const graph = typeGraphOf(type);
  if (graph === undefined) return !isZodWithoutBytes(type as object);
  return [graph.schema, ...graph.declarations.keys()].some((schema) => {
    if (typeof schema === "string") return schema === "any";
    if (schema.type === "struct" && schema.strict === true) return true;
    if (schema.type === "union" && schema.of.some(({ tag }) => tag === unknownKey)) return true;
    return childrenOf(schema).includes("any");
  });
}
