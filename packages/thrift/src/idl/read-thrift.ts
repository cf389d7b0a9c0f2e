import { decodeText, folderOf, foldersAbove, joinPath, type ReadFile, readText } from "@pipit/idl/internal";
import type { Thrift } from "./model.ts";
import { parseFiles } from "./parse-thrift.ts";

/**
 * Reads and parses a `.thrift` file and its includes, without an include path. An include is searched for in the folder
 * of the including file, then in its ancestors, then in folders where other includes were found.
 *
 * @param path separated by `/`, or `\` on Windows. Error messages start with it
 * @throws SyntaxError as {@link parseThrift}, Error if the file does not exist
 */
export function readThrift(path: string, read: ReadFile): Thrift {
  const text = readText(path, read, "parseThrift");
  const roots = new Set<string>();
  return parseFiles(joinPath("", path), text, (name, importer) => {
    for (const folder of [...foldersAbove(folderOf(importer)), ...roots]) {
      const found = joinPath(folder, name);
      const content = read(found);
      if (content === undefined) continue;
      roots.add(folder);
      return { path: found, text: decodeText(content) };
    }
    return undefined;
  });
}
