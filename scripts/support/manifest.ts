import { readFileSync } from "node:fs";
import { join } from "node:path";

/** A target in `exports` or `imports`: a path, or a target for each condition. */
export type Target = string | { readonly [condition: string]: Target };

/** The fields of a `package.json` that the build and its checks use. */
export interface Manifest {
  readonly name: string;
  readonly version: string;
  readonly bin?: Readonly<Record<string, string>>;
  readonly exports?: Readonly<Record<string, Target>>;
  readonly imports?: Readonly<Record<string, Target>>;
  readonly scripts?: Readonly<Record<string, string>>;
  readonly [field: string]: unknown;
}

/** Reads the `package.json` in a folder. */
export function readManifest(folder: string): Manifest {
  return JSON.parse(readFileSync(join(folder, "package.json"), "utf8")) as Manifest;
}

/** The source file of each entry point, by its subpath: `./etcd` → `./src/etcd/index.ts`. */
export function entrySources({ exports = {} }: Manifest): Map<string, string> {
  return new Map(Object.entries(exports).flatMap(([path, target]) => sourcesIn(target).map((file) => [path, file])));
}

/** The source files that a target names under any condition. */
export function sourcesIn(target: Target = {}): string[] {
  if (typeof target === "string") return target.startsWith("./src/") ? [target] : [];
  return [...new Set(Object.values(target).flatMap((inner) => sourcesIn(inner)))];
}

/** A path without `./src/` or `./dist/` and without its extension: `./src/etcd/index.ts` → `etcd/index`. */
export function stemOf(path: string): string {
  return path.replace(/^\.\/(src|dist)\//, "").replace(/\.[jt]s$/, "");
}
