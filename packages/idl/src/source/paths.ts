/** Paths of files, with `/` or `\`, as users give them. */

/** The folder of a path, with the slash at its end; empty for the current one. */
export function folderOf(path: string): string {
  return path.slice(0, Math.max(path.lastIndexOf("/"), path.lastIndexOf("\\")) + 1);
}

/** A folder and all above it. Those above the current one are `../`, `../../`, … */
export function* foldersAbove(folder: string): Iterable<string> {
  yield folder;
  for (let at = folder; at !== ""; ) {
    at = folderOf(at.slice(0, -1));
    if (at !== "") yield at;
  }
  if (isAbsolute(folder)) return;
  yield "";
  for (let i = 1; i <= maxFoldersAbove; i++) yield "../".repeat(i);
}

/** Folders above the current one, in which imports are looked for. */
const maxFoldersAbove = 32;

/** Joins the path of a folder with one in it, without `.` and `..` as far as they can be resolved. */
export function joinPath(folder: string, path: string): string {
  const parts: string[] = [];
  for (const part of (folder + path).split(/[\\/]/)) {
    const isUp = part === ".." && parts.length > 0 && !/^(?:\.\.)?$/.test(parts.at(-1) as string);
    if (isUp) parts.pop();
    else if (part !== ".") parts.push(part);
  }
  return parts.join("/");
}

export function isAbsolute(path: string): boolean {
  return /^(?:[\\/]|[A-Za-z]:)/.test(path);
}
