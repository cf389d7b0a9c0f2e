import { existsSync, readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { root } from "../../tooling/repository.ts";

/**
 * The commits whose programs, stored data and processes work with every later one (docs/upgrade-notes.md), oldest first.
 * They are part of this repository's history. To test against another release, add it here.
 * The manifests of 0.1 and 0.2 both have the version 0.0.0.
 */
export const commits = {
  "0.1": "c1c03c349886e8521021db0c89fce277b57cdcad",
  "0.2": "71e2556f6e30112523c9226ebe52c74d706f72c0",
  "1.0": "3e163e48ceb019144082e51ce6bba06786a84169",
  "1.1": "5b9d9de30e821a94dd32f8a2d76438b33c115aff",
  "1.2": "c1c3c0d18157a3d3c657211f6132bffc5dd4ea1e",
  "1.3": "158ae5194df29d69eee42bfb99c6cbfb649434f4",
  "1.4": "0f752de4d5d61c67f51b708723944ed5bcc925bc",
  "1.5": "d92034133f5c460b5ff84eee8c90c34c33bdbf9e",
  "1.6": "963290841ce87102143a6bcb35ba43c15fdd888c",
  "1.7": "3e1b1361ba3a0f12557b0771e98083b002541328",
  "1.8": "c528c8831796b026cfefba96ed93e703c8ae1de8",
  "1.9": "11311fe8cae24fed24e63d666cd1a9b7c5ea77ac",
} as const;

export type EarlierRelease = keyof typeof commits;
export type Release = EarlierRelease | "today";

export const earlierReleases = Object.keys(commits) as readonly EarlierRelease[];

/** The earlier releases from `first` on: those that have a feature which came with `first`. */
export function releasesSince(first: EarlierRelease): readonly EarlierRelease[] {
  return earlierReleases.slice(earlierReleases.indexOf(first));
}

/** The releases before `first`: those that lack a feature which came with `first`. */
export function releasesBefore(first: EarlierRelease): readonly EarlierRelease[] {
  return earlierReleases.slice(0, earlierReleases.indexOf(first));
}

/** `npm run test:extended` runs every test with every release. CI leaves out the pairs that show nothing new. */
const isFullMatrix = process.env["RELEASE_MATRIX"] === "full";

/**
 * The releases whose processes meet today's: `first`, which has the oldest form of a protocol, and the latest release.
 * The full matrix also has those between them.
 */
export function peersSince(first: EarlierRelease): readonly EarlierRelease[] {
  return releasesSince(first).filter((release) => release === first || isTestedInFull(release));
}

/** Whether a release also gets the tests that mostly repeat those of its successor. In CI, only the latest does. */
export function isTestedInFull(release: EarlierRelease): boolean {
  return isFullMatrix || release === earlierReleases.at(-1);
}

/** The folder of the library that the apps of a release share. */
export function nodesFolderOf(release: Release): string {
  return existsSync(join(sources[release], "libs/nodes")) ? "libs/nodes" : "apps/nodes";
}

/** Each of the releases paired with today's, in both orders. */
export function pairsWithToday(releases: readonly EarlierRelease[]): readonly (readonly [Release, Release])[] {
  return releases.flatMap((release) => [[release, "today"] as const, ["today", release] as const]);
}

/** The repository of each release. `install.ts` extracts the earlier ones. */
export const sources = { ...JSON.parse(process.env["EARLIER"] ?? "{}"), today: root } as Readonly<
  Record<Release, string>
>;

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
