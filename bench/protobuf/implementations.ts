import { create, createFileRegistry, fromBinary, fromJson, type MessageInitShape, toBinary } from "@bufbuild/protobuf";
import { FileDescriptorProtoSchema } from "@bufbuild/protobuf/wkt";
import { descriptorOf, parseProto, protobuf } from "@pipit/protobuf";
import protobufjs from "protobufjs";
import { type BenchMessage, proto } from "./messages.ts";

/** An implementation, ready to encode and decode one message. */
export interface Implementation {
  readonly name: string;
  /** What `encode` is given. To make it does not count. */
  readonly input: unknown;
  /** Encodes with default options. */
  readonly encode: (input: never) => Uint8Array;
  /** Encodes into shared memory without a copy, if the implementation can. */
  readonly encodeShared?: (input: never) => Uint8Array;
  readonly decode: (bytes: Uint8Array) => unknown;
}

export const pipitName = "Pipit";

/** All implementations, the first being Pipit. */
export function implementationsFor({ name, codec, value, ours: input = value }: BenchMessage): Implementation[] {
  const ours = protobuf(codec, parseProto(proto), `bench.${name}`);
  const theirs = protobufjs.parse(proto).root.lookupType(`bench.${name}`);
  const writer = protobufjs.Writer.create();
  const schema = bufbuildSchema(`bench.${name}`);
  const withBigints = JSON.parse(JSON.stringify(value), (key, item: unknown) =>
    key === "createdAt" || key === "updatedAt" ? BigInt(item as number) : item,
  ) as MessageInitShape<typeof schema>;
  return [
    {
      name: pipitName,
      input,
      encode: (message: never) => ours.encode(message),
      encodeShared: (message: never) => ours.encode(message, { copy: false }),
      decode: (bytes) => ours.decode(bytes),
    },
    {
      name: "protobufjs",
      input: value,
      encode: (input: Record<string, unknown>) => theirs.encode(input).finish(),
      encodeShared: (input: Record<string, unknown>) => theirs.encode(input, writer.reset()).finish(true),
      decode: (bytes) => theirs.decode(bytes),
    },
    {
      name: "protobuf-es",
      input: create(schema, withBigints),
      encode: (input: ReturnType<typeof create>) => toBinary(schema, input),
      decode: (bytes) => fromBinary(schema, bytes),
    },
  ];
}

function bufbuildSchema(name: string) {
  const [file] = parseProto(proto).files;
  if (file === undefined) throw new Error("The parsed text has no file");
  const descriptor = fromJson(FileDescriptorProtoSchema, { ...descriptorOf(file), name: "bench.proto" } as never);
  const schema = createFileRegistry(descriptor, () => undefined).getMessage(name);
  if (schema === undefined) throw new Error(`No descriptor for ${name}`);
  return schema;
}
