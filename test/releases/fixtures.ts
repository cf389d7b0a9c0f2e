import assert from "node:assert/strict";
import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { brotliCompressSync, brotliDecompressSync, constants } from "node:zlib";
import type { Releases } from "./releases.ts";
import type { Servers } from "./servers.ts";
import { commits, type EarlierRelease, earlierReleases, releasesSince } from "./sources.ts";

/** A stored format. What each release wrote in it is checked in, in the folder `stored`. */
export interface Format<Data extends object = object> {
  /** The name of its file, without `.jsonl`. */
  readonly name: string;
  /** The first release that wrote it. */
  readonly since: EarlierRelease;
  /** The last release that wrote it. Default: the latest. */
  readonly until?: EarlierRelease;
  /** Lets a release write the data, which must be JSON. Equal properties of several releases are stored once. */
  write(releases: Releases, release: EarlierRelease, servers: Servers): Promise<Data>;
}

/** The data that one or more releases wrote identically. */
export interface Fixture<Data> {
  readonly writers: readonly EarlierRelease[];
  /** The writers, for the name of a test. */
  readonly title: string;
  readonly data: Data;
}

/** A line of a format's file. */
interface Line {
  /** Releases with their commits, such as `1.10 e66721e0`. */
  readonly writtenBy: readonly string[];
  /** The properties of the data that have this value. */
  readonly names: readonly string[];
  readonly value: unknown;
}

/** The releases that have a format. */
export function writersOf({ since, until }: Format): readonly EarlierRelease[] {
  const releases = releasesSince(since);
  return until === undefined ? releases : releases.slice(0, releases.indexOf(until) + 1);
}

/** The distinct data of all releases that have a format. */
export function fixturesOf<Data extends object>(format: Format<Data>): readonly Fixture<Data>[] {
  const lines = linesOf(format);
  const groups = Map.groupBy(writersOf(format), (release) => {
    const data = dataIn(lines, release);
    assert.ok(data !== undefined, `${format.name} lacks the data of ${release}: run test/releases/record.ts`);
    return JSON.stringify(data);
  });
  return Array.from(groups, ([json, writers]) => ({
    writers,
    title: writers.join(", "),
    data: JSON.parse(json) as Data,
  }));
}

export function isRecorded(format: Format, release: EarlierRelease): boolean {
  return dataIn(linesOf(format), release) !== undefined;
}

/** Adds the data of a release to a format's file. */
export function record(format: Format, release: EarlierRelease, data: object): void {
  const before = linesOf(format);
  const properties = earlierReleases.flatMap((writer) =>
    Object.entries((writer === release ? data : dataIn(before, writer)) ?? {}).map(([name, value]) => ({
      name,
      json: JSON.stringify(value),
      writer: signatureOf(writer),
    })),
  );
  const lines = Array.from(Map.groupBy(properties, ({ json }) => json)).flatMap(([json, equal]) => {
    const writtenBy = (name: string): string[] => equal.filter((one) => one.name === name).map(({ writer }) => writer);
    const groups = Map.groupBy(new Set(equal.map(({ name }) => name)), (name) => JSON.stringify(writtenBy(name)));
    return Array.from(groups, ([writers, names]) => {
      return `{"writtenBy":${writers},"names":${JSON.stringify(names)},"value":${json}}\n`;
    });
  });
  writeFileSync(fileOf(format), lines.join(""));
}

/** Compresses a binary file for a fixture, as Brotli in Base64. */
export function compress(bytes: Uint8Array): string {
  const params = { [constants.BROTLI_PARAM_QUALITY]: 9, [constants.BROTLI_PARAM_LGWIN]: 24 };
  return brotliCompressSync(bytes, { params }).toString("base64");
}

export function decompress(text: string): Buffer {
  return brotliDecompressSync(Buffer.from(text, "base64"));
}

function fileOf({ name }: Format): URL {
  return new URL(`stored/${name}.jsonl`, import.meta.url);
}

function linesOf(format: Format): Line[] {
  if (!existsSync(fileOf(format))) return [];
  const lines = readFileSync(fileOf(format), "utf8").trimEnd().split("\n");
  return lines.map((line) => JSON.parse(line) as Line);
}

function signatureOf(release: EarlierRelease): string {
  return `${release} ${commits[release].slice(0, 8)}`;
}

/** The data of a release, with sorted properties. */
function dataIn(lines: readonly Line[], release: EarlierRelease): object | undefined {
  const properties = lines
    .filter(({ writtenBy }) => writtenBy.includes(signatureOf(release)))
    .flatMap(({ names, value }) => names.map((name) => [name, value] as const));
  return properties.length === 0 ? undefined : Object.fromEntries(properties.sort(([a], [b]) => (a < b ? -1 : 1)));
}
