import { type Codec, codecFromSchema } from "@pipit/codec";
import { typeGraphOf } from "@pipit/codec/internal";
import { encodeMessage, type Method, RpcError } from "@pipit/core";
import { messageOf } from "@pipit/core/internal";
import type { StoredReply } from "../reply-store.ts";
import { calledMethod, convertBytes, type ConvertibleReply, type MethodClaimRequest } from "../store-extensions.ts";
import { type CompactSchema, compactSchema, expandSchema } from "./compact-schema.ts";
import { convertValue } from "./convert-value.ts";

/** The schemas that wrote a row's result (docs/idempotency.md, "Row format"). A codec's bytes have no field names. */
export interface StoredSchemas {
  readonly reply?: CompactSchema | undefined;
  readonly errors?: Readonly<Record<string, CompactSchema | undefined>>;
}

type ResultPart = "response" | { readonly error: string };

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

/** Undefined if the message is stored as CBOR, which has the names of its fields, or by a user's own codec. */
function schemaOf(type: unknown): CompactSchema | undefined {
  const codec = type as Partial<Codec<unknown>> | undefined;
  if (codec?.["~def"] === undefined || codec.schema === undefined || codec.schema === "any") return undefined;
  return compactSchema(codec.schema);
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
  const part = partOf(result);
  if (method === undefined || part === undefined) return result;
  const written = select(part, schemas?.reply, schemas?.errors);
  const type = select<unknown>(part, method.response, { ...method.errors });
  if (written === undefined || JSON.stringify(written) === JSON.stringify(schemaOf(type))) return result;
  return {
    ...result,
    [convertBytes](bytes) {
      try {
        const writer = codecFromSchema(expandSchema(written));
        const [from, to] = [typeGraphOf(writer), typeGraphOf(type)];
        if (from === undefined || to === undefined) throw new Error("this version has no codec for it");
        return encodeMessage(method, part, convertValue(writer.decode(bytes), from.schema, to.schema));
      } catch (cause) {
        const text = "The call has run, but its result was stored with another version of the contract";
        // Not `internal`, after which callers try again with a new key.
        throw new RpcError("data_loss", `${text}: ${messageOf(cause)}`, { cause });
      }
    },
  };
}

/** Undefined for an error that is not declared, and so has no data. */
function partOf(result: StoredReply): ResultPart | undefined {
  if (result.type === "reply") return "response";
  return result.error === undefined ? undefined : { error: result.error };
}

function select<T>(part: ResultPart, reply: T, errors: Readonly<Record<string, T>> = {}): T | undefined {
  if (part === "response") return reply;
  return Object.hasOwn(errors, part.error) ? errors[part.error] : undefined;
}
