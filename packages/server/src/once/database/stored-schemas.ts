import { codecFromSchema } from "@pipit/codec";
import type { Method } from "@pipit/core";
import { emitWarning, methodPath } from "@pipit/core/internal";
import { type CompactSchema, expandSchema } from "../compact-schema.ts";
import { convertible, schemaOf, select } from "../convert-result.ts";
import type { StoredReply } from "../reply-store.ts";
import { calledMethod, type ConvertibleReply, type MethodClaimRequest } from "../store-extensions.ts";
import { deflateJson, inflateJson } from "./deflated-json.ts";

/** The schemas that wrote a row's result (docs/spec/reply-row.md). A codec's bytes have no field names. */
export interface StoredSchemas extends Schemas {
  /** Further {@link Schemas}, which are too large as plain text. */
  readonly deflated?: string | undefined;
}

interface Schemas {
  readonly reply?: CompactSchema | undefined;
  readonly errors?: Readonly<Record<string, CompactSchema | undefined>>;
}

/** The most characters that plain schemas add to a row. Every row repeats them, since the stores have only one table. */
const maxSchemasLength = 4096;
/** The most characters that deflated schemas add to a row. */
const maxDeflatedLength = 8192;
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

/** Deflates the schemas that exceed the limit, and warns of those that still do. */
function describeResults(method: Method): string | undefined {
  let plain: Schemas | undefined;
  let large: Schemas | undefined;
  let deflated: string | undefined;
  const omitted: string[] = [];
  const add = (type: unknown, error?: string): void => {
    const schema = schemaOf(type);
    if (schema === undefined) return;
    const addTo = (schemas: Schemas | undefined): Schemas =>
      error === undefined ? { reply: schema } : { ...schemas, errors: { ...schemas?.errors, [error]: schema } };
    if (asciiJson(addTo(plain)).length <= maxSchemasLength) {
      plain = addTo(plain);
      return;
    }
    const text = isReadable(schema) ? deflateJson(asciiJson(addTo(large))) : undefined;
    if (text !== undefined && text.length <= maxDeflatedLength) [large, deflated] = [addTo(large), text];
    else omitted.push(error === undefined ? "the reply" : `the error "${error}"`);
  };
  add(method.response);
  for (const [name, type] of Object.entries(method.errors)) add(type, name);
  if (omitted.length > 0) {
    emitWarning(
      `${methodPath(method)}: the reply store cannot keep the schema of ${omitted.join(" or ")}, which is too large. ` +
        "After a deployment that reorders its fields, a retry would get swapped values. Keep their order, or use a smaller message",
    );
  }
  return plain === undefined && deflated === undefined ? undefined : asciiJson({ ...plain, deflated });
}

/** Whether a schema is within the limits of `codecFromSchema`, which a replay needs. */
function isReadable(schema: CompactSchema): boolean {
  try {
    codecFromSchema(expandSchema(schema));
    return true;
  } catch {
    return false;
  }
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
  if (method === undefined) return result;
  const plain = select(result, schemas?.reply, schemas?.errors);
  if (plain !== undefined || schemas?.deflated === undefined) return convertible(result, plain, method);
  const large = inflateJson(schemas.deflated) as Schemas | undefined;
  // These results may be read by position, or a stored reply would not open after a rename without an alias.
  return convertible(result, select(result, large?.reply, large?.errors), method, true);
}
