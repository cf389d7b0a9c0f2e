import { readdirSync, readFileSync, type Stats, statSync } from "node:fs";
import { createRequire } from "node:module";
import { join, posix, relative } from "node:path";
import { root } from "../../tooling/repository.ts";

const packagePattern = /(?:\bfrom |\bimport[ (])"((?:@pipit|pipit|nodes)(?:\/[\w/-]+)?)"/g;
const typeImportPattern = /^(?:import|export) type \{[^}]*\} from "[^"]+";/gm;
const commentPattern = /^\s*(?:\/\/|\/?\*).*/gm;
/** A relative path in a string, or the folder before a template's first placeholder. */
const pathPattern = /["`](\.\.?\/[\w./-]+?)(["`]|\/\$\{)/g;
/** A page's path from the root, as `codeBlock` of tooling/manual.ts takes it. */
const pagePattern = /["`]((?:[\w.-]+\/)*[\w.-]+\.md)["`]/g;

const require = createRequire(import.meta.url);
const references = new Map<string, readonly string[]>();

/**
 * The repository's files that `entries` import, name by a relative path or read through tooling/manual.ts, directly or through
 * other modules. Each is mapped to a file that uses it. Paths that a program computes are not found.
 * All paths are relative to the root.
 */
export function filesUsed(entries: readonly string[]): Map<string, string> {
  const used = new Map(entries.map((entry) => [entry, entry]));
  for (const file of used.keys()) {
    if (!/\.[cm]?[jt]s$/.test(file)) continue;
    const found = references.get(file) ?? referencesOf(file);
    references.set(file, found);
    for (const other of found) if (!used.has(other)) used.set(other, file);
  }
  return used;
}

function referencesOf(file: string): string[] {
  const text = readFileSync(join(root, file), "utf8").replaceAll(commentPattern, "").replaceAll(typeImportPattern, "");
  const packages = Array.from(text.matchAll(packagePattern), ([, name = ""]) => resolvePackage(name));
  const paths = Array.from(text.matchAll(pathPattern), ([, written = "", end]) => {
    const path = posix.join(posix.dirname(file), written);
    const isFolder = end === "/${" && statOf(path)?.isDirectory() === true;
    return isFolder ? readdirSync(join(root, path)).map((name) => posix.join(path, name)) : [path];
  });
  const pages = text.includes("tooling/manual.ts")
    ? Array.from(text.matchAll(pagePattern), ([, page = ""]) => page)
    : [];
  return [...packages, ...paths, ...pages]
    .flat()
    .filter((path) => !path.includes("node_modules/") && statOf(path)?.isFile());
}

function resolvePackage(specifier: string): string[] {
  try {
    return [relative(root, require.resolve(specifier)).replaceAll("\\", "/")];
  } catch {
    // Source code in a string may import anything. A real import that does not resolve fails its own test.
    return [];
  }
}

function statOf(path: string): Stats | undefined {
  return statSync(join(root, path), { throwIfNoEntry: false });
}
