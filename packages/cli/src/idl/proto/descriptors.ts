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
  try {
    return parseAll(names, (name) => files.get(name) && textOfDescriptor(files.get(name) as FileDescriptor));
  } catch (error) {
    const fix = "pass the .proto files, or a descriptor set that protoc wrote with --include_imports";
    throw new Error((error as Error).message.replace(/add an include path.*/, fix), { cause: error });
  }
}
