/** `protoc-gen-pipit`: https://protobuf.dev/reference/other/ and `google/protobuf/compiler/plugin.proto`. */
import { posix } from "node:path";
import { array, bytes, i32, int, optional, string, struct } from "@pipit/codec";
import { parseProto, type ProtoFile, protobuf } from "@pipit/protobuf";
import { builtInFile, optionReader } from "@pipit/protobuf/internal";
import type { ImportOptions } from "../contract-writer.ts";
import type { FileDescriptor } from "./descriptor-text.ts";
import { descriptorDecoder, protoOfDescriptors } from "./descriptors.ts";
import { embeddedImports, embeddedOptions, embeddedText } from "./embedding.ts";
import { importProto } from "./import-proto.ts";

/** The subset of `plugin.proto` that this plugin uses. */
const pluginProto = `syntax = "proto2";
  message Request { repeated string file_to_generate = 1; optional string parameter = 2; repeated bytes proto_file = 15; }
  message Response {
    optional string error = 1; optional uint64 supported_features = 2;
    optional int32 minimum_edition = 3; optional int32 maximum_edition = 4; repeated File file = 15;
  }
  message File { optional string name = 1; optional string content = 15; }`;

const Request = struct({ fileToGenerate: array(string), parameter: optional(string), protoFile: array(bytes) });
const Response = struct({
  error: optional(string),
  supportedFeatures: int,
  minimumEdition: i32,
  maximumEdition: i32,
  file: array(struct({ name: string, content: string })),
});

/** `FEATURE_PROTO3_OPTIONAL` and `FEATURE_SUPPORTS_EDITIONS`, from `EDITION_PROTO2` to `EDITION_2026`. */
const support = { supportedFeatures: 1 | 2, minimumEdition: 998, maximumEdition: 1002 };

/** The plugin's options, and their values. */
const choices = {
  int64: ["bigint", "number", "string"],
  defaults: ["true", "false"],
  import_extension: ["js", "ts", "none"],
} as const;

type Parameters = { readonly [Name in keyof typeof choices]?: (typeof choices)[Name][number] };

/** Answers an encoded `CodeGeneratorRequest` with a `CodeGeneratorResponse`, which has a module for each file. */
export function runPlugin(input: Uint8Array, onWarning: (message: string) => void): Uint8Array {
  const proto = parseProto(pluginProto);
  const responses = protobuf(Response, proto, "Response");
  try {
    const { fileToGenerate, parameter = "", protoFile } = protobuf(Request, proto, "Request").decode(input);
    const descriptors = protoFile.map(descriptorDecoder<FileDescriptor>("FileDescriptorProto"));
    const file = generateFiles(fileToGenerate, descriptors, parseParameters(parameter), onWarning);
    return responses.encode({ ...support, file });
  } catch (error) {
    return responses.encode({ ...support, file: [], error: (error as Error).message });
  }
}

function parseParameters(text: string): Parameters {
  const pairs = text.split(",").flatMap((pair) => (pair.trim() === "" ? [] : [pair.trim()]));
  const known = Object.entries(choices).flatMap(([name, values]) => values.map((value) => `${name}=${value}`));
  const unknown = pairs.find((pair) => !known.includes(pair));
  if (unknown !== undefined) throw new Error(`Unknown option "${unknown}". Expected ${known.join(", ")}`);
  return Object.fromEntries(pairs.map((pair) => pair.split("="))) as Parameters;
}

function generateFiles(
  requested: readonly string[],
  descriptors: readonly FileDescriptor[],
  { int64, defaults, import_extension: extension = "js" }: Parameters,
  onWarning: (message: string) => void,
): { name: string; content: string }[] {
  const byName = new Map(descriptors.map((descriptor) => [descriptor.name, descriptor]));
  const proto = protoOfDescriptors([...byName.keys()], byName);
  const files = new Map(proto.files.map((file) => [file.path, file]));
  const options: ImportOptions = { optional: false, lossless: true, int64, defaults: defaults !== "false" };
  const readOptions = optionReader(proto);
  const paths = new Set(requested);
  const sources = new Map<string, string>();
  // Iterating a Set also visits the entries that are added during the loop.
  return Array.from(paths, (path) => {
    const name = `${stemOf(path)}.ts`;
    if (sources.has(name)) throw new Error(`${sources.get(name)} and ${path} would both be written to ${name}`);
    sources.set(name, path);
    const file = files.get(path) as ProtoFile;
    const imports = embeddedImports(file, proto, true).map((one) => one.path);
    const specifierOf = (imported: string): string => {
      // Compilers supply `google/protobuf` themselves, so nobody asks for its modules.
      if (imported.startsWith("google/protobuf/")) paths.add(imported);
      const relative = posix.relative(`/${posix.dirname(path)}`, `/${stemOf(imported)}`);
      return `${relative.startsWith("../") ? "" : "./"}${relative}${extension === "none" ? "" : `.${extension}`}`;
    };
    const source = importProto(proto, path, options, {
      inputs: [file],
      files: [[path, embeddedText(file, path, imports)]],
      options: embeddedOptions([[file, path]], readOptions, onWarning),
      modules: { specifierOf, imports: imports.filter((one) => builtInFile(one) === undefined) },
    });
    return { name, content: `${source}\n` };
  });
}

/** The path of a file's module, without its extension. Node reads an import as a URL, so `#`, `?` and `%` become `_`. */
function stemOf(path: string): string {
  return `${path.replace(/\.proto$/, "").replaceAll(/[#?%]/g, "_")}.gen`;
}
