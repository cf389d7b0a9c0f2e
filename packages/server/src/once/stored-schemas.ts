// Tested in packages/server/src/once/stored-schemas.test.ts.
import type { Codec } from "@pipit/codec";
import { canonical, keepBigints, shortHash } from "@pipit/codec/internal";
import { decodeMessageBytes, type Method, RpcError } from "@pipit/core";
import { messageOf } from "@pipit/core/internal";
import { decodeByName, readsAlike } from "#stored-reader";
import type { StoredSchemas } from "./reply-store.ts";

type Part = "response" | { readonly error: string };

/** Every row has its method's schemas. If their JSON is longer than this, it has only their fingerprints. */
const maxSchemasLength = 4096;

const known = new WeakMap<Method, StoredSchemas | undefined>();

/** The schemas to store with a method's results. Undefined if all are CBOR, which has the names of its fields. */
export function schemasToStore(method: Method): StoredSchemas | undefined {
  if (!known.has(method)) {
    const whole = describe(method, (form) => form);
    // A row escapes each character beyond ASCII.
    const { length } = JSON.stringify(whole).replace(/[^ -~]/g, "\\u0000");
    known.set(method, length > maxSchemasLength ? describe(method, fingerprint) : length > 2 ? whole : undefined);
  }
  return known.get(method);
}

function describe({ response, errors }: Method, map: (form: unknown) => unknown): StoredSchemas {
  const stored = (type: unknown): unknown => (formOf(type) === "any" ? undefined : map(formOf(type)));
  const data = Object.entries(errors).filter(([, type]) => stored(type) !== undefined);
  const entries = data.map(([name, type]) => [name, stored(type)] as const);
  return { reply: stored(response), errors: entries.length === 0 ? undefined : Object.fromEntries(entries) };
}

/** The canonical schema of a codec, which has no docs or defaults (docs/codec-format.md, section 8). */
function formOf(type: unknown): unknown {
  const codec = type as Partial<Codec<unknown>> | undefined;
  return codec?.["~def"] === undefined || codec.schema === undefined ? "any" : canonical(codec.schema);
}

function fingerprint(form: unknown): string {
  return `#${shortHash(JSON.stringify(form))}`;
}

/**
 * Decodes a stored reply, or the data of a stored error, which another version of the contract may have written.
 *
 * @param schemas undefined if the store has not kept them. The bytes are then read as if nothing had changed
 * @throws RpcError `data_loss` if this version cannot read the message
 */
export function decodeWritten(
  method: Method,
  part: Part,
  bytes: Uint8Array,
  schemas: StoredSchemas | undefined,
): unknown {
  const pick = (reply: unknown, errors: object = {}): unknown =>
    part === "response" ? reply : Object.getOwnPropertyDescriptor(errors, part.error)?.value;
  const written = pick(schemas?.reply, schemas?.errors);
  if (written === undefined) return decodeMessageBytes(method, part, bytes);
  const codec = pick(method.response, method.errors) as Codec<unknown>;
  const own = formOf(codec);
  if (JSON.stringify(written) !== JSON.stringify(own) && written !== fingerprint(own)) {
    try {
      if (typeof written === "string" && written.startsWith("#")) throw new Error("its schema was too long to store");
      if (own === "any") throw new Error("it was written by a codec");
      return keepBigints(decodeByName(codec, written, bytes));
    } catch (cause) {
      // The schemas may conflict only in what this message lacks, such as the last value of an enumeration.
      if (!readsAlike(written, own, bytes)) {
        const text = `The call has run, but its result was stored with another version of the contract: ${messageOf(cause)}`;
        // After `internal`, callers try again with a new key.
        throw new RpcError("data_loss", text, { cause });
      }
    }
  }
  return decodeMessageBytes(method, part, bytes);
}
