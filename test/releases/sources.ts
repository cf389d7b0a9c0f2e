import { root } from "../../tooling/repository.ts";

/**
 * The releases whose stored data today's code must open, oldest first. Their commits are part of this repository's
 * history. The manifests of 0.1 and 0.2 both have the version 0.0.0.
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
  "1.10": "e66721e0c80bfa45e66b8038502641dd5d413a67",
  "2.0": "592f0aefd8b92202f97a72c0abac5d5639f578de",
} as const;

export type EarlierRelease = keyof typeof commits;
export type Release = EarlierRelease | "today";

export const earlierReleases = Object.keys(commits) as readonly EarlierRelease[];

/** The releases that wrote a format which came with `first`. */
export function releasesSince(first: EarlierRelease): readonly EarlierRelease[] {
  return earlierReleases.slice(earlierReleases.indexOf(first));
}

/** The one release whose documented programs run with today's packages, and whose processes meet today's. */
export const peer = "2.0" satisfies EarlierRelease;

/** {@link peer} and today, in both orders. */
export const pairs: readonly (readonly [Release, Release])[] = [
  [peer, "today"],
  ["today", peer],
];

/** The repository of a release. `install.ts` extracts an earlier one. */
export function sourceOf(release: Release): string {
  return release === "today" ? root : installedIn("EARLIER", release);
}

/** A folder from an environment variable of `install.ts`. */
export function installedIn(variable: "EARLIER" | "BUILDS", name: Release | "programs"): string {
  const folder = (JSON.parse(process.env[variable] ?? "{}") as Readonly<Record<string, string>>)[name];
  if (folder === undefined) throw new Error(`${name} is not installed. Run this test with npm run test:peers`);
  return folder;
}
