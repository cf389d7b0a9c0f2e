import assert from "node:assert/strict";
import { parseProto, protobuf } from "@pipit/protobuf";
import protobufjs from "protobufjs";
import type { Prepared } from "./peer.ts";
import { messages, proto } from "./protobuf-messages.ts";

/** Prepares Pipit or protobufjs for a message. Also returns what `restore` must give: the bytes that protobufjs writes. */
export function prepareMessage(name: string, library: string): [Prepared, Buffer] {
  const message = messages.find((each) => each.name === name);
  assert.ok(message, `No message is called ${name}`);
  const { type, codec, value, ours: input = value } = message;
  const theirs = protobufjs.parse(proto).root.lookupType(type);
  const expected = Buffer.from(theirs.encode(value).finish());
  if (library === "Pipit") {
    const ours = protobuf(codec, parseProto(proto), type);
    const prepared: Prepared = {
      input,
      encode: (given) => ours.encode(given, { copy: false }),
      encodeCopy: (given) => ours.encode(given),
      decode: (bytes) => ours.decode(bytes),
      restore: (decoded) => Buffer.from(ours.encode(decoded as never)),
    };
    return [prepared, expected];
  }
  const writer = protobufjs.Writer.create();
  const prepared: Prepared = {
    input: value,
    encode: (given: object) => theirs.encode(given, writer.reset()).finish(true),
    decode: (bytes) => theirs.decode(bytes),
    restore: (decoded) => Buffer.from(theirs.encode(decoded as object).finish()),
  };
  return [prepared, expected];
}
