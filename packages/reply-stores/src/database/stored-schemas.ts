import { codecFromSchema } from "@pipit/codec";
import type { Method } from "@pipit/core";
import {
  calledMethod,
  type CompactSchema,
  convertible,
  type ConvertibleReply,
  expandSchema,
  incompatible,
  type MethodClaimRequest,
  schemaOf,
  select,
  sha256Hex,
} from "@pipit/server/internal";
import type { StoredReply } from "@pipit/server";
import { deflateJson, inflateJson } from "./deflated-json.ts";

/** The schemas that wrote a row's result (docs/spec/reply-row.md). A codec's bytes have no field names. */
export interface StoredSchemas extends Schemas {
  /** Further {@link Schemas}, which are too large as plain text. */
  readonly deflated?: string | undefined;
  /** The hashes of the schemas that are too large even then. */
  readonly hashes?: ByResult<string> | undefined;
}

/** A value for the reply, and for each declared error. */
interface ByResult<T> {
  readonly reply?: T | undefined;
  readonly errors?: Readonly<Record<string, T | undefined>>;
}

type Schemas = ByResult<CompactSchema>;

/** The most characters that plain schemas add to a row. Every row repeats them, since the stores have only one table. */
const maxSchemasLength = 4096;
/** The most characters that deflated schemas add to a row. */
const maxDeflatedLength = 8192;
/** The characters that the column `call` must hold for schemas. It also has the caller, the method and the key. */
export const minCallLength = 16_384;

const schemasByMethod = /* @__PURE__ */ new WeakMap<Method, string | undefined>();

/** The JSON of the {@link StoredSchemas} for a call's row. Undefined if there are none to store. */
export function schemasToStore(request: MethodClaimRequest): string | undefined {
  const method = request[calledMethod]?.();
  if (method === undefined) return undefined;
  if (!schemasByMethod.has(method)) schemasByMethod.set(method, describeResults(method));
  return schemasByMethod.get(method);
}

/** Deflates the schemas that exceed the limit, and hashes those that still do. */
function describeResults(method: Method): string | undefined {
  let plain: Schemas | undefined;
  let large: Schemas | undefined;
  let deflated: string | undefined;
  let hashes: ByResult<string> | undefined;
  const add = (type: unknown, error?: string): void => {
    const schema = schemaOf(type);
    if (schema === undefined) return;
    const withEntry = <T>(others: ByResult<T> | undefined, entry: T): ByResult<T> =>
      error === undefined ? { reply: entry } : { ...others, errors: { ...others?.errors, [error]: entry } };
    const addTo = (schemas: Schemas | undefined): Schemas => withEntry(schemas, schema);
    if (asciiJson(addTo(plain)).length <= maxSchemasLength) {
      plain = addTo(plain);
      return;
    }
    const text = isReadable(schema) ? deflateJson(asciiJson(addTo(large))) : undefined;
    if (text !== undefined && text.length <= maxDeflatedLength) [large, deflated] = [addTo(large), text];
    else hashes = withEntry(hashes, hashOf(schema));
  };
  add(method.response);
  for (const [name, type] of Object.entries(method.errors)) add(type, name);
  return (plain ?? deflated ?? hashes) === undefined ? undefined : asciiJson({ ...plain, deflated, hashes });
}

function hashOf(schema: CompactSchema): string {
  return sha256Hex(asciiJson(schema)).slice(0, 16);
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
  const hash = select(result, schemas?.hashes?.reply, schemas?.hashes?.errors);
  if (hash !== undefined) {
    const own = schemaOf(select<unknown>(result, method.response, { ...method.errors }));
    if (own !== undefined && hashOf(own) === hash) return result;
    return incompatible(result, "its schema has changed, and was too large to store");
  }
  const plain = select(result, schemas?.reply, schemas?.errors);
  if (plain !== undefined || schemas?.deflated === undefined) return convertible(result, plain, method);
  const large = inflateJson(schemas.deflated) as Schemas;
  return convertible(result, select(result, large.reply, large.errors), method);
}
