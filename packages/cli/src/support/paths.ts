/** Path handling that gives the same results on Windows as elsewhere. */
import { existsSync, readdirSync, statSync } from "node:fs";
import { basename, dirname, join, resolve, sep } from "node:path";

/** Whether a path names an existing folder, or a link to one. */
export function isFolder(path: string): boolean {
  return existsSync(path) && statSync(path).isDirectory();
}

/** The absolute path with `/` as its separator and an upper-case drive letter, so that paths compare and sort alike. */
export function absolutePath(path: string): string {
  return resolve(path)
    .replaceAll(sep, "/")
    .replace(/^[a-z]:/, (drive) => drive.toUpperCase());
}

/** The paths of the files or folders at any depth below a folder, except hidden ones and `node_modules`. */
export function pathsBelow(folder: string, kind: "files" | "folders"): readonly string[] {
  return readdirSync(folder, { withFileTypes: true }).flatMap((entry) => {
    if (entry.name.startsWith(".") || entry.name === "node_modules") return [];
    const path = join(folder, entry.name);
    if (!entry.isDirectory()) return kind === "files" ? path : [];
    return kind === "files" ? pathsBelow(path, kind) : [path, ...pathsBelow(path, kind)];
  });
}

/** Whether a path has the wildcard `*` or `?`, and is not the name of an existing file. */
export function isGlob(path: string): boolean {
  return /[*?]/.test(path) && !existsSync(path);
}

/** The existing paths that match a pattern with `*`, `?` and `**`. The shells of Windows leave this to programs. */
export function expandGlob(pattern: string): readonly string[] {
  if (!isGlob(pattern) || dirname(pattern) === pattern) return existsSync(pattern) ? [pattern] : [];
  const name = basename(pattern);
  return expandGlob(dirname(pattern))
    .filter(isFolder)
    .flatMap((folder) => (name === "**" ? [folder, ...pathsBelow(folder, "folders")] : matchesIn(folder, name)));
}

function matchesIn(folder: string, pattern: string): readonly string[] {
  const escaped = pattern.replaceAll(/[$()+.[\\\]^{|}]/g, "\\$&");
  const matcher = new RegExp(`^${escaped.replaceAll("?", ".").replaceAll(/\*+/g, ".*")}$`, "su");
  return readdirSync(folder)
    .filter((name) => matcher.test(name) && (!name.startsWith(".") || pattern.startsWith(".")))
    .sort()
    .map((name) => join(folder, name));
}
