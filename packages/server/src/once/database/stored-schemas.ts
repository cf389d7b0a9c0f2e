import type { Method } from "@pipit/core";
import type { CompactSchema } from "../compact-schema.ts";
import { convertible, schemaOf, select } from "../convert-result.ts";
import type { StoredReply } from "../reply-store.ts";
import { calledMethod, type ConvertibleReply, type MethodClaimRequest } from "../store-extensions.ts";

/** The schemas that wrote a row's result (docs/exactly-once-rules.md, "Row format"). A codec's bytes have no field names. */
export interface StoredSchemas {
  readonly reply?: CompactSchema | undefined;
  readonly errors?: Readonly<Record<string, CompactSchema | undefined>>;
}

/** The most characters that schemas add to a row. Every row repeats them, since the stores have only one table. */
const maxSchemasLength = 4096;
/** The characters that the column `call` must hold to get schemas. It also has the caller, the method and the key. */
export const minCallLength = 16_384;

const schemasByMethod = /* @__PURE__ */ new WeakMap<Method, string | undefined>();

/** The JSON of the {@link StoredSchemas} for a call's row. Undefined if there are none to store. */
export function schemasToStore(request: MethodClaimRequest): string | undefined {
  const method = request[calledMethod]?.();
  if (method === undefined) return undefined;
  if (!schemasByMethod.has(method)) schemasByMethod.set(method, describeResults(method));
  return schemasByMethod.get(method);
}

/** Leaves out each schema that would exceed the limit. Its message is then read with the reader's own schema. */
function describeResults({ response, errors }: Method): string | undefined {
  let schemas: StoredSchemas | undefined;
  const add = (more: StoredSchemas): void => {
    const extended = { ...schemas, ...more };
    if (asciiJson(extended).length <= maxSchemasLength) schemas = extended;
  };
  const reply = schemaOf(response);
  if (reply !== undefined) add({ reply });
  for (const [name, type] of Object.entries(errors)) {
    const data = schemaOf(type);
    if (data !== undefined) add({ errors: { ...schemas?.errors, [name]: data } });
  }
  return schemas === undefined ? undefined : asciiJson(schemas);
}

/** JSON that survives a column in Latin-1, whatever the names of fields and values. */
function asciiJson(value: unknown): string {
  const escape = (unit: string): string => `\\u${unit.charCodeAt(0).toString(16).padStart(4, "0")}`;
  return JSON.stringify(value).replace(/[^ -~]/g, escape);
}

/** Adds a converter to a row's result, if the row's schema for it differs from that of the called method. */
export function withConverter(
  result: StoredReply,
  schemas: StoredSchemas | undefined,
  request: MethodClaimRequest,
): ConvertibleReply {
  const method = request[calledMethod]?.();
  return method === undefined ? result : convertible(result, select(result, schemas?.reply, schemas?.errors), method);
}
