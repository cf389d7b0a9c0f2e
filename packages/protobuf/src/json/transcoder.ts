import type { Writer } from "@pipit/codec";
import { fail, Slabs, withCodecError } from "@pipit/codec/internal";
import type { Proto, ProtoMessage } from "../proto/model/proto.ts";
import { JsonReader } from "./json-reader.ts";
import { JsonToWire } from "./json-to-wire.ts";
import { JsonTypes, type Leniency } from "./json-types.ts";
import { type JsonContract, printedZerosOf } from "./printed-zeros.ts";
import { WireToJson } from "./wire-to-json.ts";

/** Converts a message type between ProtoJSON and the wire format. Its methods throw `CodecError`. */
interface JsonTranscoder {
  toJson(bytes: Uint8Array): string;
  toWire(text: string): Uint8Array;
}

/**
 * Creates a converter that needs only the `.proto`, and so works with every kind of contract.
 *
 * @param protos the files in which to look for extensions, and for the contents of an `Any`
 * @param contract decides which zeros are kept. Default: none, as in canonical ProtoJSON
 */
export function jsonTranscoder(
  type: ProtoMessage,
  protos: readonly Proto[],
  leniency?: Leniency,
  contract?: JsonContract,
): JsonTranscoder {
  const types = new JsonTypes(protos, leniency, contract && printedZerosOf(contract, type));
  const message = types.of(type);
  const slabs = new Slabs();
  const encoder = {
    encodeTo(writer: Writer, text: string): void {
      const json = new JsonReader(text);
      new JsonToWire(json, writer, types).message(message);
      if (json.peek() !== "") fail("trailing", `unexpected text after the message, at position ${json.pos}`);
    },
  };
  return {
    toJson: (bytes) => withCodecError(() => new WireToJson(bytes, types).message(message, [0, bytes.length])),
    toWire: (text) => withCodecError(() => slabs.encode(encoder, text, false)),
  };
}
