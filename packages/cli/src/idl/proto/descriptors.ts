/** Reads file descriptors, from a descriptor set or from gRPC reflection. */
import { parseProto, type Proto, protobuf, type ProtobufCodec } from "@pipit/protobuf";
import { parseAll } from "@pipit/protobuf/internal";
import { unchecked } from "../../support/unchecked.ts";
import { type FileDescriptor, textOfDescriptor } from "./descriptor-text.ts";

/** Returns a function that decodes a message of `descriptor.proto`, such as `FileDescriptorSet`. */
export function descriptorDecoder<T>(name: string): (bytes: Uint8Array) => T {
  const proto = parseProto('syntax = "proto3"; import "google/protobuf/descriptor.proto";');
  const codec: ProtobufCodec<unknown> = protobuf(unchecked, proto, `google.protobuf.${name}`);
  return (bytes) => codec.decode(bytes) as T;
}

/** Parses the files with the given names and their imports, as `parseAll` does. */
export function protoOfDescriptors(names: readonly string[], files: ReadonlyMap<string, FileDescriptor>): Proto {
  return parseAll(names, (name) => {
    const file = files.get(name);
    return file && textOfDescriptor(file);
  });
}
