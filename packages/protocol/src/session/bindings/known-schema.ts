import { any, codecFromSchema, type Decoder, fingerprintOf, readerOf, type Schema } from "@pipit/codec";
import { copyBytes } from "@pipit/codec/internal";
import type { MessageType } from "@pipit/core/internal";
import { RpcError } from "@pipit/core";
import { WeakTable } from "./weak-table.ts";

/** Longest encoded schema of one message. Schemas come from peers that need not be trusted. */
export const maxSchemaBytes: number = 64 * 1024;

/** How many bytes become text in one step: the arguments of a function are on the stack. */
const stepBytes = 4096;

type OwnCodec = MessageType["codec"];

/**
 * A schema as it is sent. Equal ones, ours and those of peers, are one object in the whole process: each is compared and kept once,
 * however many methods and connections use it.
 */
export class KnownSchema {
  /** A number of its own. */
  readonly id: number;
  /** CBOR. */
  readonly bytes: Uint8Array;
  #fingerprint: string | undefined;
  /** For our codecs: the decoder of what a peer writes with this schema, or why there is none. */
  readonly #decoders = new WeakMap<OwnCodec, Decoder<unknown> | Error>();
  /** For other schemas: why a peer that reads with this one cannot read what they write; undefined if it can. */
  readonly #obstacles = new WeakMap<KnownSchema, Error | undefined>();

  constructor(id: number, bytes: Uint8Array) {
    this.id = id;
    this.bytes = bytes;
  }

  get fingerprint(): string {
    return (this.#fingerprint ??= fingerprintOf({ schema: this.#parse() }));
  }

  /** Decodes for `codec` what a peer writes with this schema. @throws CodecError that says what `codec` could not read */
  decoderFor(codec: OwnCodec): Decoder<unknown> {
    let decoder = this.#decoders.get(codec);
    if (decoder === undefined) {
      decoder = resultOf(() => readerOf(codec, this.#parse()));
      this.#decoders.set(codec, decoder);
    }
    if (decoder instanceof Error) throw decoder;
    return decoder;
  }

  /** @throws CodecError that says what a peer with this schema could not read of what is written with `writer` */
  assertReads(writer: KnownSchema): void {
    if (!this.#obstacles.has(writer)) {
      const reader = resultOf(() => readerOf(codecFromSchema(this.#parse()), writer.#parse()));
      this.#obstacles.set(writer, reader instanceof Error ? reader : undefined);
    }
    const obstacle = this.#obstacles.get(writer);
    if (obstacle !== undefined) throw obstacle;
  }

  #parse(): Schema {
    return any.decode(this.bytes) as Schema;
  }
}

function resultOf<T>(make: () => T): T | Error {
  try {
    return make();
  } catch (error) {
    return error as Error;
  }
}

const schemas = new WeakTable<KnownSchema>();
let schemaCount = 0;

/** The schema with these bytes, which are copied. */
export function knownSchema(bytes: Uint8Array): KnownSchema {
  let text = "";
  for (let at = 0; at < bytes.length; at += stepBytes)
    text += String.fromCharCode.apply(null, bytes.subarray(at, at + stepBytes) as unknown as number[]);
  return schemas.get(text, () => new KnownSchema(++schemaCount, copyBytes(bytes)));
}

const ownSchemas = new WeakMap<OwnCodec, KnownSchema>();

/**
 * The schema of a type of ours; undefined if the message may be any value.
 *
 * @throws RpcError if it is so long that the peer would close the connection
 */
export function ownSchema({ codec, schema }: MessageType): KnownSchema | undefined {
  if (schema === undefined) return undefined;
  let own = ownSchemas.get(codec);
  if (own === undefined) {
    const bytes = any.encode(schema);
    if (bytes.length > maxSchemaBytes) {
      const text = `The schema of a message takes ${bytes.length} bytes: at most ${maxSchemaBytes} can be sent`;
      throw new RpcError("failed_precondition", text, { handled: "no" });
    }
    own = knownSchema(bytes);
    ownSchemas.set(codec, own);
  }
  return own;
}
