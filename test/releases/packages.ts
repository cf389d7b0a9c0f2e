import { existsSync, readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";

/** A package of a release. */
export interface PackageSource {
  readonly name: string;
  /** `packages/pipit`. */
  readonly folder: string;
  /** What can be imported: the path in `exports` (`./testing`), and the source file without `.ts` (`src/testing`). */
  readonly entries: readonly { readonly path: string; readonly file: string }[];
}

/** The packages of a release's repository that have an entry point. */
export function packagesIn(repository: string): readonly PackageSource[] {
  const folders = readdirSync(join(repository, "packages")).map((name) => `packages/${name}`);
  return folders.flatMap((folder) => {
    if (!existsSync(join(repository, folder, "package.json"))) return [];
    const { name, exports = {} } = JSON.parse(readFileSync(join(repository, folder, "package.json"), "utf8")) as {
      readonly name: string;
      readonly exports?: Readonly<Record<string, { readonly "pipit-source"?: string }>>;
    };
    const entries = Object.entries(exports).flatMap(([path, { "pipit-source": source }]) =>
      source === undefined ? [] : [{ path, file: source.replace(/^\.\/|\.ts$/gu, "") }],
    );
    return entries.length === 0 ? [] : [{ name, folder, entries }];
  });
}

/** The source file of each entry point, relative to the repository and without `.ts`, by its import specifier. */
export function entriesIn(repository: string): ReadonlyMap<string, string> {
  return new Map(
    packagesIn(repository).flatMap(({ name, folder, entries }) =>
      entries.map(({ path, file }) => [name + path.slice(1), `${folder}/${file}`] as const),
    ),
  );
}
