import type { Decoder, Reader, Schema, Writer } from "@pipit/codec";
import { type MaybeChecked, toCodecError, type TypeGraph, typeGraphOf, validatingDecoder } from "@pipit/codec/internal";
import { ValueDecoder } from "./decode-value.ts";
import { ValueEncoder } from "./encode-value.ts";
import { HessianReader, readWhole } from "./hessian-reader.ts";
import { HessianWriter } from "./hessian-writer.ts";
import type { SchemaOf } from "./schema-of.ts";

/** A parsed Hessian value, and the size of its message. */
interface Sent {
  readonly value: unknown;
  readonly messageBytes: number;
}

/** Converts values of one contract type to and from Hessian2. */
export class MessageType {
  readonly #source: MaybeChecked | undefined;
  #known: TypeGraph | undefined;
  #decoder: Decoder<unknown> | undefined;

  /** @param source a codec, a Standard Schema, or undefined for any value */
  constructor(source: unknown) {
    this.#source = source as MaybeChecked | undefined;
  }

  /** Computed on first use, because it calls the contract's getters. */
  get #graph(): TypeGraph {
    this.#known ??= typeGraphOf(this.#source) ?? { schema: "any", defaults: new Map(), declarations: new Map() };
    return this.#known;
  }

  get schema(): Schema {
    return this.#graph.schema;
  }

  /** A codec for standalone messages of this type. */
  get format(): { encodeTo(out: Writer, value: unknown): void; decodeFrom(reader: Reader): unknown } {
    return {
      encodeTo: (out, value) => this.write(new HessianWriter(out), value),
      decodeFrom: (reader) => {
        const { bytes, pos, end } = reader;
        reader.pos = end;
        return this.convert(readWhole(new HessianReader(bytes, pos, end)), end - pos);
      },
    };
  }

  /** @throws CodecError with the path of the invalid part */
  write(to: HessianWriter, value: unknown): void {
    try {
      new ValueEncoder(to).write(this.schema, value);
    } catch (error) {
      throw toCodecError(error);
    }
  }

  /** Writes each element of a tuple as a separate value. @throws CodecError */
  writeElements(to: HessianWriter, value: unknown, around: (write: () => void) => void): void {
    try {
      new ValueEncoder(to).writeElements(this.schema as SchemaOf<"tuple">, value, around);
    } catch (error) {
      throw toCodecError(error);
    }
  }

  /** Writes a struct that names a Java class as an exception. @throws CodecError */
  writeException(to: HessianWriter, value: unknown, message: string): void {
    try {
      new ValueEncoder(to).writeException(this.schema as SchemaOf<"struct">, value, message);
    } catch (error) {
      throw toCodecError(error);
    }
  }

  /** Converts a value from {@link HessianReader}. @throws CodecError with the path of the invalid part */
  convert(value: unknown, messageBytes: number): unknown {
    this.#decoder ??= this.#validated();
    return this.#decoder.decode({ value, messageBytes } satisfies Sent as never);
  }

  /**
   * Builds the validating decoder. Validators wrap byte decoders, so this one takes the parsed value as its "bytes".
   */
  #validated(): Decoder<unknown> {
    const decode = (sent: unknown): unknown => {
      const { value, messageBytes } = sent as Sent;
      try {
        return new ValueDecoder(this.#graph.defaults, messageBytes).read(this.schema, value);
      } catch (error) {
        throw toCodecError(error);
      }
    };
    const decoder = { decode, decodeFrom: decode };
    return this.#source === undefined ? decoder : validatingDecoder(this.#source, decoder);
  }
}
