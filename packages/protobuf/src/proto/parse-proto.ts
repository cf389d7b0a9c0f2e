import { assertSize, type Draft } from "@pipit/idl/internal";
import { descriptorFile } from "./descriptor-file.ts";
import { link } from "./link/link.ts";
import { parseFile } from "./parse/parse-file.ts";
import type { Proto, ProtoImport } from "./model/proto.ts";
import type { ParsedFile } from "./model/unlinked.ts";
import { wellKnownFiles } from "./well-known-files.ts";

/** The text of a file by the name that `import` has for it in the file `importer`, or undefined if there is none. */
export type ReadImport = (path: string, importer: string) => string | undefined;

/**
 * Reads a `.proto` file: proto2, proto3, or an edition up to 2024.
 *
 * An import that is not found is an error only if something in it is used. So files that import options, such as
 * `google/api/annotations.proto`, need nothing beside them. `google/protobuf/…` is built in.
 *
 * @param text the file, without or with a byte order mark
 * @param imports the texts of the files that it imports, by the names that it has for them
 * @throws SyntaxError with line and column, for what protoc would refuse too: `line 3, column 5: expected ";" before "int32"`
 * @throws RangeError if the files have more than 32 Mi characters
 * @example
 * const proto = parseProto('syntax = "proto3"; import "money.proto"; …', { "money.proto": moneyText });
 */
export function parseProto(text: string, imports: Readonly<Record<string, string>> | ReadImport = {}): Proto {
  if (typeof text !== "string") throw new TypeError(`parseProto takes the text of a .proto file, got ${typeof text}`);
  const read =
    typeof imports === "function"
      ? imports
      : (path: string) => (Object.hasOwn(imports, path) ? imports[path] : undefined);
  return parseFiles("", text, read);
}

/**
 * As {@link parseProto}, with a name for the file, which errors begin with.
 *
 * @param nameOf the one name of an imported file, for those that can be imported by several paths
 */
export function parseFiles(
  path: string,
  text: string,
  read: ReadImport,
  nameOf: (path: string, importer: string) => string = (imported) => imported,
): Proto {
  const files = new Map<string, ParsedFile>();
  const pending: [path: string, text: string][] = [[path, text]];
  let chars = 0;
  for (const [name, content] of pending) {
    if (files.has(name)) continue;
    chars += content.length;
    assertSize(chars, path || "The .proto");
    const parsed = parseFile({ path: name, text: content });
    files.set(name, parsed);
    for (const one of parsed.file.imports as readonly Draft<ProtoImport>[]) {
      if (builtIn(one.path) === undefined) one.path = nameOf(one.path, name);
      const imported = files.has(one.path) ? undefined : (builtIn(one.path) ?? read(one.path, name));
      if (imported !== undefined) pending.push([one.path, imported]);
    }
  }
  return link(files);
}

function builtIn(path: string): string | undefined {
  if (path === "google/protobuf/descriptor.proto") return descriptorFile;
  return Object.hasOwn(wellKnownFiles, path) ? wellKnownFiles[path] : undefined;
}
