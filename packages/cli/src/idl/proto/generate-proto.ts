/** The Protobuf side of `pipit generate`: it reads the inputs, and chooses the `.proto` text to embed. */
import { basename, posix, relative, resolve, sep } from "node:path";
import type { ReadFile } from "@pipit/idl/internal";
import { descriptorOf, type Proto, type ProtoExtension, type ProtoFile } from "@pipit/protobuf";
import { builtInFile, readProtos } from "@pipit/protobuf/internal";
import { UsageError } from "../../support/usage-error.ts";
import type { ImportOptions } from "../contract-writer.ts";
import { reachable } from "../reachable.ts";
import { type FileDescriptor, isOptions, textOfDescriptor } from "./descriptor-text.ts";
import { descriptorDecoder, protoOfDescriptors } from "./descriptors.ts";
import { importProto } from "./import-proto.ts";
import { declaredIn, partsOf } from "./proto-model.ts";

/** Returns the source of the module that `pipit generate` writes for `.proto` files, or for descriptor sets. */
export function generateProto(paths: readonly string[], read: ReadFile, options: ImportOptions): string {
  const isSource = paths.every((path) => /\.proto$/i.test(path));
  // With absolute paths, the search for imports does not depend on the working directory.
  const folders = options.includePaths?.map((folder) => resolve(folder)) ?? [];
  const sorted = paths.map((path) => resolve(path)).sort();
  const proto = isSource ? readProtos(sorted, read, folders) : readDescriptorSets(paths, read);
  return moduleOfProto(proto, options, ({ path, package: name }) => {
    if (!sorted.includes(path)) return path;
    const inside = folders.map((folder) => relative(folder, path)).find((one) => !one.startsWith(".."));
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
  // Imports that only define options are dropped: they may be missing, which would break reflection clients.
  const importsOf = (file: ProtoFile): ProtoFile[] => {
    // An input may import a type only to name it as the content of an `Any`.
    const direct = filesOf(inputs.includes(file) ? file.imports.map(({ path }) => path) : []);
    const kept = direct.filter(({ extensions }) => !extensions.some(({ extendee }) => isOptions(extendee)));
    return [...new Set([...filesOf(usedFiles(file, proto)), ...kept])].filter((one) => one !== file);
  };
  const names = new Map<ProtoFile, string>();
  for (const file of reachable(inputs, importsOf)) {
    let name = preferredName(file);
    while (name !== file.path && (byPath.has(name) || [...names.values()].includes(name))) name = `other/${name}`;
    names.set(file, name);
  }
  const files = Array.from(names).flatMap(([file, name]) => {
    if (builtInFile(name) !== undefined) return [];
    const dependency = importsOf(file).map((one) => names.get(one) as string);
    const descriptor = { ...descriptorOf(file), name, dependency: dependency.sort(), publicDependency: [] };
    return [[name, textOfDescriptor(descriptor)] as const];
  });
  const more = inputs.length > 3 ? ` and ${inputs.length - 3} more` : "";
  const firsts = inputs.slice(0, 3).map((file) => names.get(file));
  return importProto(proto, firsts.join(", ") + more, options, { inputs, files });
}

/** The paths of the files that declare the types to which a file refers. */
function usedFiles(file: ProtoFile, { types }: Proto): readonly string[] {
  const declared = declaredIn(file);
  const extensions: readonly ProtoExtension[] = [file, ...declared]
    .flatMap((scope) => ("extensions" in scope ? scope.extensions : []))
    .filter(({ extendee }) => !isOptions(extendee));
  return [
    ...declared.flatMap(partsOf),
    ...file.services.flatMap(({ methods }) => methods.flatMap(({ request, response }) => [request, response])),
    ...extensions.flatMap(({ type, extendee }) => [type, types.get(extendee)]),
  ].flatMap((type) => (typeof type === "object" ? [type.file] : []));
}
