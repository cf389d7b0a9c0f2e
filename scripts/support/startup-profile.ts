// The list of functions that run before a process has its first reply. Node's bundle has V8 compile them while it
// first reads them, which saves parsing them twice. An outdated list only costs a little time.
import { readFileSync, writeFileSync } from "node:fs";

/** Each line has the name of a chunk and the name of one of its functions. */
const file = new URL("startup-profile.txt", import.meta.url);

/** The names of a chunk's functions that run at startup. */
export function startupFunctions(chunk: string): Set<string> {
  const entries = readFileSync(file, "utf8").matchAll(/^(\S+) (\S+)$/gm);
  return new Set([...entries].filter((entry) => entry[1] === chunk).map((entry) => entry[2] as string));
}

/** Replaces the list with these names of functions, by the name of their chunk. */
export function saveStartupFunctions(byChunk: ReadonlyMap<string, readonly string[]>): void {
  const lines = [...byChunk].flatMap(([chunk, names]) => names.map((name) => `${chunk} ${name}\n`));
  writeFileSync(file, [...new Set(lines)].sort().join(""));
}
