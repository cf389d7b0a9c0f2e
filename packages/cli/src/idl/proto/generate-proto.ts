/** The Protobuf side of `pipit generate`: it reads the inputs, and chooses the `.proto` text to embed. */
import { basename, isAbsolute, posix, relative, sep } from "node:path";
import type { ReadFile } from "@pipit/formats/internal";
import type { Proto, ProtoFile } from "@pipit/protobuf";
import { builtInFile, isBundled, optionReader, readProtos } from "@pipit/protobuf/internal";
import { absolutePath } from "../../support/paths.ts";
import { UsageError } from "../../support/usage-error.ts";
import type { ImportOptions } from "../contract-writer.ts";
import { reachable } from "../reachable.ts";
import type { FileDescriptor } from "./descriptor-text.ts";
import { descriptorDecoder, protoOfDescriptors } from "./descriptors.ts";
import { embeddedImports, embeddedOptions, embeddedText } from "./embedding.ts";
import { importProto } from "./import-proto.ts";

/** Returns the source of the module that `pipit generate` writes for `.proto` files, or for descriptor sets. */
export function generateProto(paths: readonly string[], read: ReadFile, options: ImportOptions): string {
  const isSource = paths.every((path) => /\.proto$/i.test(path));
  // With absolute paths, the search for imports does not depend on the working directory.
  const folders = options.includePaths?.map(absolutePath) ?? [];
  const locate = (path: string): string => (isBundled(path) && read(path) === undefined ? path : absolutePath(path));
  const sorted = [...new Set(paths.map(locate))].sort();
  const proto = isSource ? readProtos(sorted, read, folders) : readDescriptorSets(paths, read);
  return moduleOfProto(proto, options, ({ path, package: name }) => {
    if (!sorted.includes(path) || isBundled(path)) return path;
    // The path from one drive to another is absolute.
    const inside = folders
      .map((folder) => relative(folder, path))
      .find((one) => !one.startsWith("..") && !isAbsolute(one));
    return inside?.replaceAll(sep, "/") ?? posix.join(...name.split("."), basename(path));
  });
}

function readDescriptorSets(paths: readonly string[], read: ReadFile): Proto {
  const decode = descriptorDecoder<{ readonly file: readonly FileDescriptor[] }>("FileDescriptorSet");
  const files = paths.flatMap((path) => {
    const bytes = read(path);
    if (bytes === undefined) throw new Error(`There is no file ${path}`);
    try {
      const { file } = decode(bytes);
      if (file.length > 0 && file.every(({ name }) => name)) return file;
    } catch {
      // Reported below: the decoder's error would not say what the command expects.
    }
    const expected = "files of one type: .proto, .thrift, .jar, or descriptor sets (protoc --descriptor_set_out)";
    throw new UsageError(`Unsupported file type: ${path}. Expected ${expected}`);
  });
  // A set does not record which files were named to protoc, and which were only imported.
  const imported = new Set(files.flatMap(({ dependency = [] }) => dependency));
  const mains = files.filter(({ name, service = [] }) => service.length > 0 || !imported.has(name));
  return protoOfDescriptors(mains.map(({ name }) => name).sort(), new Map(files.map((file) => [file.name, file])));
}

/**
 * Returns the source of a module with contracts and the embedded schema.
 *
 * @param proto from `parseAll`: its first file imports the files to generate from
 * @param preferredName returns a name for a file that is the same on every machine
 */
export function moduleOfProto(
  proto: Proto,
  options: ImportOptions,
  preferredName = (file: ProtoFile): string => file.path,
): string {
  const byPath = new Map(proto.files.map((file) => [file.path, file]));
  const filesOf = (paths: readonly string[]): ProtoFile[] =>
    [...new Set(paths)].flatMap((path) => byPath.get(path) ?? []);
  // For `generate`, an input includes the files that it re-exports with `import public`.
  const exportsOf = ({ imports }: ProtoFile): ProtoFile[] =>
    filesOf(imports.flatMap(({ path, kind }) => (options.lossless && kind === "public" ? [path] : [])));
  const inputs = [...reachable(filesOf(proto.files[0]?.imports.map(({ path }) => path) ?? []), exportsOf)];
  const importsOf = (file: ProtoFile): readonly ProtoFile[] => embeddedImports(file, proto, inputs.includes(file));
  const names = new Map<ProtoFile, string>();
  for (const file of reachable(inputs, importsOf)) {
    let name = preferredName(file);
    while (name !== file.path && (byPath.has(name) || [...names.values()].includes(name))) name = `other/${name}`;
    names.set(file, name);
  }
  const files = Array.from(names).flatMap(([file, name]) => {
    if (builtInFile(name) !== undefined && !(inputs.includes(file) && file.path === name)) return [];
    const imports = importsOf(file).map((one) => names.get(one) as string);
    return [[name, embeddedText(file, name, imports)] as const];
  });
  const more = inputs.length > 3 ? ` and ${inputs.length - 3} more` : "";
  const firsts = inputs.slice(0, 3).map((file) => names.get(file));
  const custom = options.lossless ? embeddedOptions(names, optionReader(proto), options.onWarning) : undefined;
  return importProto(proto, firsts.join(", ") + more, options, { inputs, files, options: custom });
}
