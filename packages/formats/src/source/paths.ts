/** Path handling without `node:path`. Both `/` and `\` are separators. */

/** The folder of a path, with a trailing slash. Empty for the current folder. */
export function folderOf(path: string): string {
  return path.slice(0, Math.max(path.lastIndexOf("/"), path.lastIndexOf("\\")) + 1);
}

/** Yields a folder and its ancestors. Ancestors of the current folder are `../`, `../../`, … */
export function* foldersAbove(folder: string): Iterable<string> {
  yield folder;
  for (let at = folder; at !== "";) {
    at = folderOf(at.slice(0, -1));
    if (at !== "") yield at;
  }
  if (isAbsolute(folder)) return;
  yield "";
  for (let i = 1; i <= maxFoldersAbove; i++) yield "../".repeat(i);
}

/** How many ancestors of the current folder are searched for imports. */
const maxFoldersAbove = 32;

/** Joins a folder and a relative path, and resolves `.` and `..` where possible. */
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
