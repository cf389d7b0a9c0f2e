import { decodeIdl, folderOf, foldersAbove, joinPath, type ReadFile, readText } from "@pipit/formats/internal";
import type { Thrift } from "./model.ts";
import { type FindInclude, parseFiles } from "./parse-thrift.ts";

/**
 * Reads and parses a `.thrift` file and its includes. An include is searched for in the folder of the including file,
 * then in `includePaths`, then in the ancestors of that folder, then in folders where other includes were found.
 *
 * @param path separated by `/`, or `\` on Windows. Error messages start with it
 * @throws SyntaxError as {@link parseThrift}, Error if the file does not exist
 */
export function readThrift(path: string, read: ReadFile, includePaths: readonly string[] = []): Thrift {
  return readThriftFiles([path], read, includePaths);
}

/** Like {@link readThrift}, for several files. A file that several of them include is read once. */
export function readThriftFiles(
  paths: readonly string[],
  read: ReadFile,
  includePaths: readonly string[] = [],
): Thrift {
  const files = paths.map((path) => ({ path: joinPath("", path), text: readText(path, read, "parseThrift") }));
  const given = includePaths.map((folder) => folder.replace(/(?<=[^\\/])$/, "/"));
  const roots = new Set<string>();
  const find: FindInclude = (name, importer) => {
    const own = folderOf(importer);
    for (const folder of [own, ...given, ...[...foldersAbove(own)].slice(1), ...roots]) {
      const found = joinPath(folder, name);
      const content = read(found);
      if (content === undefined) continue;
      roots.add(folder);
      return { path: found, text: decodeIdl(content, found) };
    }
    return undefined;
  };
  return parseFiles(files, find);
}
