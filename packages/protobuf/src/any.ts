import type { AnyCodec, Infer, InferInput } from "@pipit/codec";
import { typeNameOf } from "./json/json-types.ts";
import { boundMessage } from "./protobuf.ts";

/**
 * Packs a generated message into a `google.protobuf.Any`.
 *
 * @throws CodecError if `value` is invalid; TypeError if the message was not generated from a `.proto` file
 */
export function packAny<C extends AnyCodec>(type: C, value: InferInput<C>): { typeUrl: string; value: Uint8Array } {
  const { message, binary } = boundMessage(type);
  return { typeUrl: `type.googleapis.com/${message.name}`, value: binary.encode(value) };
}

/**
 * Unpacks a generated message from a `google.protobuf.Any`.
 *
 * @returns undefined if `any` is undefined, or holds another type
 * @throws CodecError if the bytes are malformed; TypeError if the message was not generated from a `.proto` file
 */
export function unpackAny<C extends AnyCodec>(
  type: C,
  any: { readonly typeUrl: string; readonly value: Uint8Array } | undefined,
): Infer<C> | undefined {
  const { message, binary } = boundMessage(type);
  return any && typeNameOf(any.typeUrl) === message.name ? (binary.decode(any.value) as Infer<C>) : undefined;
}
