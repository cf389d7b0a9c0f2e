import type { Method, MethodKind } from "@pipit/core";
import { getOrInsert, type MessageType, typesOf } from "@pipit/core/internal";
import { type KnownSchema, ownSchema } from "./known-schema.ts";
import { WeakTable } from "./weak-table.ts";

/**
 * A method as it is described to peers. Methods of equal contracts share one instance, even if a program creates its
 * contract anew for each request. A schema is undefined where the message may be any value.
 */
export interface WireMethod {
  readonly service: string;
  readonly name: string;
  readonly kind: MethodKind;
  readonly request: KnownSchema | undefined;
  readonly response: KnownSchema | undefined;
  readonly errors: ReadonlyMap<string, KnownSchema | undefined>;
}

const known = new WeakMap<Method, WireMethod>();
const equals = new WeakTable<WireMethod>();

/** Returns the cached description of a method that is sent to peers. @throws RpcError if a schema is too long */
export function wireMethodOf(method: Method): WireMethod {
  return getOrInsert(known, method, () => {
    const { service, name, kind } = method;
    const types = typesOf(method);
    const request = ownSchema(types.request);
    const response = ownSchema(types.response);
    const errors = new Map([...types.errors].map(([error, type]: [string, MessageType]) => [error, ownSchema(type)]));
    const declared = [...errors].map(([error, schema]) => [error, schema?.id]);
    const text = JSON.stringify([service, name, kind, request?.id, response?.id, declared]);
    return equals.get(text, () => ({ service, name, kind, request, response, errors }));
  });
}
