// Tested in packages/reply-stores/src/database/stored-schemas.test.ts.
import { type Codec, codecFromSchema } from "@pipit/codec";
import { typeGraphOf } from "@pipit/codec/internal";
import { encodeMessage, type Method, RpcError } from "@pipit/core";
import { messageOf } from "@pipit/core/internal";
import { callHasRun } from "./call-has-run.ts";
import { type CompactSchema, compactSchema, expandSchema } from "./compact-schema.ts";
import { convertValue } from "./convert-value.ts";
import type { StoredReply } from "./reply-store.ts";
import { convertBytes, type ConvertibleReply } from "./store-extensions.ts";

/** Lets `reader` replay a result that another version of the method has written in this process. */
export function convertibleFromMethod(result: StoredReply, writer: Method, reader: Method): ConvertibleReply {
  return convertible(result, schemaOf(codecOf(result, writer)), reader);
}

/** Adds a converter to a result, if the schema that has written it is known, and differs from that of `reader`. */
export function convertible(result: StoredReply, written: CompactSchema | undefined, reader: Method): ConvertibleReply {
  if (written === undefined || JSON.stringify(written) === JSON.stringify(schemaOf(codecOf(result, reader))))
    return result;
  const part = result.type === "error" && result.error !== undefined ? { error: result.error } : "response";
  return {
    ...result,
    [convertBytes](bytes) {
      try {
        const writer = codecFromSchema(expandSchema(written));
        const from = typeGraphOf(writer);
        const to = typeGraphOf(codecOf(result, reader));
        if (from === undefined || to === undefined) throw new Error("this version has no codec for it");
        return encodeMessage(reader, part, convertValue(writer.decode(bytes), from.schema, to.schema));
      } catch (cause) {
        throw otherVersionError(cause);
      }
    },
  };
}

/** Makes the replay of a result fail with `data_loss`, because it cannot be converted. */
export function incompatible(result: StoredReply, reason: string): ConvertibleReply {
  return {
    ...result,
    [convertBytes]() {
      throw otherVersionError(new Error(reason));
    },
  };
}

function otherVersionError(cause: unknown): RpcError {
  const text = `${callHasRun}, but its result was stored with another version of the contract`;
  // Not `internal`, after which callers try again with a new key.
  return new RpcError("data_loss", `${text}: ${messageOf(cause)}`, { cause });
}

/** The schema of a message's type, if that is a {@link positionalCodec}. */
export function schemaOf(type: unknown): CompactSchema | undefined {
  const codec = positionalCodec(type);
  return codec && compactSchema(codec.schema);
}

/** The codec with which a method encodes this result, if that is a {@link positionalCodec}. */
export function codecOf(result: StoredReply, { response, errors }: Method): Codec<unknown> | undefined {
  return positionalCodec(select<unknown>(result, response, { ...errors }));
}

/** Undefined if the message is stored as CBOR, which has the names of its fields, or by a user's own codec. */
function positionalCodec(type: unknown): Codec<unknown> | undefined {
  const codec = type as Partial<Codec<unknown>> | undefined;
  if (codec?.["~def"] === undefined || codec.schema === undefined || codec.schema === "any") return undefined;
  return codec as Codec<unknown>;
}

/** Returns `reply` for a reply, and the entry of `errors` for a declared error. */
export function select<T>(result: StoredReply, reply: T, errors: Readonly<Record<string, T>> = {}): T | undefined {
  if (result.type === "reply") return reply;
  return result.error !== undefined && Object.hasOwn(errors, result.error) ? errors[result.error] : undefined;
}
