import { decodeText, folderOf, foldersAbove, joinPath, type ReadFile, readText } from "@pipit/idl/internal";
import type { Thrift } from "./model.ts";
import { parseFiles } from "./parse-thrift.ts";

/**
 * Reads a `.thrift` file and what it includes. An included file is looked for beside the one that has it, and in each folder above that; then
 * where others were found. So there is no include path.
 *
 * @param path with `/`, or `\` on Windows. Errors begin with it
 * @throws SyntaxError as {@link parseThrift}, Error if the file does not exist
 */
export function readThrift(path: string, read: ReadFile): Thrift {
  const text = readText(path, read);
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
