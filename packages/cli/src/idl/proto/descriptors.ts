/** Reads file descriptors, from a descriptor set or from gRPC reflection. */
import { type Proto, type ProtoMessage, protobuf } from "@pipit/protobuf";
import { losslessCodecs, MissingImportError, parseAll, parseDescriptorProto } from "@pipit/protobuf/internal";
import { type FileDescriptor, textOfDescriptor } from "./descriptor-text.ts";

/** Returns a function that decodes a message of `descriptor.proto`, such as `FileDescriptorSet`. */
export function descriptorDecoder<T>(name: string): (bytes: Uint8Array) => T {
  const proto = parseDescriptorProto();
  const fullName = `google.protobuf.${name}`;
  // A lossless codec keeps custom options, in `$unknown`.
  const codec = protobuf(losslessCodecs()(proto.types.get(fullName) as ProtoMessage), proto, fullName);
  return (bytes) => codec.decode(bytes) as T;
}

/** Parses the files with the given names and their imports, as `parseAll` does. */
export function protoOfDescriptors(names: readonly string[], files: ReadonlyMap<string, FileDescriptor>): Proto {
  const parse = (definesOptions: boolean): Proto =>
    parseAll(names, (name) => files.get(name) && textOfDescriptor(files.get(name) as FileDescriptor, definesOptions));
  try {
    return parse(true);
  } catch {
    // Servers often lack the files that the definitions of options need.
  }
  try {
    return parse(false);
  } catch (error) {
    const fix = "pass the .proto files, or a descriptor set that protoc wrote with --include_imports";
    const message = error instanceof MissingImportError ? `${error.problem}: ${fix}` : (error as Error).message;
    throw new Error(message, { cause: error });
  }
}
