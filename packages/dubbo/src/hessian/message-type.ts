import type { Decoder, Reader, Schema, Writer } from "@pipit/codec";
import { type MaybeChecked, toCodecError, type TypeGraph, typeGraphOf, validatingDecoder } from "@pipit/codec/internal";
import { ValueDecoder } from "./decode-value.ts";
import { ValueEncoder } from "./encode-value.ts";
import { HessianReader, readWhole } from "./hessian-reader.ts";
import { HessianWriter } from "./hessian-writer.ts";
import type { SchemaOf } from "./schema-of.ts";

/** A value as Java has sent it, from a message of so many bytes. */
interface Sent {
  readonly value: unknown;
  readonly messageBytes: number;
}

/** Writes values of one type of a contract, and makes them of what Java has sent. */
export class MessageType {
  readonly #source: MaybeChecked | undefined;
  #known: TypeGraph | undefined;
  #decoder: Decoder<unknown> | undefined;

  /** @param source a codec, a Standard Schema, or undefined for any value */
  constructor(source: unknown) {
    this.#source = source as MaybeChecked | undefined;
  }

  /** Found out at first use, since it calls getters of the contract. */
  get #graph(): TypeGraph {
    this.#known ??= typeGraphOf(this.#source) ?? { schema: "any", defaults: new Map(), declarations: new Map() };
    return this.#known;
  }

  get schema(): Schema {
    return this.#graph.schema;
  }

  /** Values of this type as messages of their own. */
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

  /** @throws CodecError that says where in the value the problem is */
  write(to: HessianWriter, value: unknown): void {
    try {
      new ValueEncoder(to).write(this.schema, value);
    } catch (error) {
      throw toCodecError(error);
    }
  }

  /** Writes the elements of a tuple, each as a value of its own. @throws CodecError */
  writeElements(to: HessianWriter, value: unknown, around: (write: () => void) => void): void {
    try {
      new ValueEncoder(to).writeElements(this.schema as SchemaOf<"tuple">, value, around);
    } catch (error) {
      throw toCodecError(error);
    }
  }

  /** Writes a struct with a class as an exception of Java. @throws CodecError */
  writeException(to: HessianWriter, value: unknown, message: string): void {
    try {
      new ValueEncoder(to).writeException(this.schema as SchemaOf<"struct">, value, message);
    } catch (error) {
      throw toCodecError(error);
    }
  }

  /** @param sent what {@link HessianReader} has read. @throws CodecError that says where in the value the problem is */
  convert(value: unknown, messageBytes: number): unknown {
    this.#decoder ??= this.#validated();
    return this.#decoder.decode({ value, messageBytes } satisfies Sent as never);
  }

  /** Validators of the codec package wrap decoders of bytes. This one gets what was read from the bytes in their place. */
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
