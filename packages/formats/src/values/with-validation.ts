import { checked, type CodecOf, type Decoder, type StandardSchemaV1, type Types } from "@pipit/codec";
import { checkedDecoder, type MaybeChecked } from "@pipit/codec/internal";
import type { CompilingCodec } from "../binary/compiling-codec.ts";

type MessageCodec = Pick<CompilingCodec<never>, "encode" | "decode" | "encodeTo" | "decodeFrom">;

/** Returns `messages` with the validation of a checked codec or a Standard Schema applied to decoded values. */
export function withValidation(codec: MaybeChecked, messages: MessageCodec): MessageCodec {
  if (codec["~def"] === undefined)
    return checked(messages as unknown as CodecOf<Types>, codec as unknown as StandardSchemaV1) as MessageCodec;
  const decoder = validatingDecoder(codec, messages);
  return {
    encode: (value, options) => messages.encode(value, options),
    decode: (bytes, options) => decoder.decode(bytes, options),
    encodeTo: (writer, value) => messages.encodeTo(writer, value),
    decodeFrom: (reader, options) => decoder.decodeFrom(reader, options),
  };
}

/** Wraps `decoder` in the validation of a checked codec or a Standard Schema. Returns it unchanged for other codecs. */
export function validatingDecoder(codec: MaybeChecked, decoder: Decoder<unknown>): Decoder<unknown> {
  if (codec["~def"] !== undefined) return codec["~wrapDecoder"]?.(decoder) ?? decoder;
  return checkedDecoder(decoder, codec as unknown as StandardSchemaV1);
}
