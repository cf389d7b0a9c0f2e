import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { run } from "../../../tooling/run.ts";
import type { Format } from "../fixtures.ts";
import type { Releases } from "../releases.ts";
import type { EarlierRelease, Release } from "../sources.ts";

export interface ExportedFiles {
  readonly snapshot: string;
  readonly proto: string;
}

/** The files that `pipit export` writes for a contract in `programs`, whose name the format has. */
export interface ExportedFormat extends Format<ExportedFiles> {
  /** The flags of each export to a `.proto` file. */
  readonly protoFlags: readonly string[];
}

async function exportedBy(releases: Releases, release: Release, contract: string, file: string, ...flags: string[]) {
  const cwd = releases.folder(release);
  const { ok, output } = await run("node", [releases.command(release), "export", `${contract}.js`, file, ...flags], {
    cwd,
  });
  assert.ok(ok, output);
  return readFileSync(join(cwd, file), "utf8");
}

function filesOf(name: string, since: EarlierRelease, ...protoFlags: string[]): ExportedFormat {
  return {
    name,
    since,
    protoFlags,
    write: async (releases, release) => ({
      snapshot: await exportedBy(releases, release, name, `${name}.json`),
      proto: await exportedBy(releases, release, name, `${name}.proto`, ...protoFlags),
    }),
  };
}

function snapshotOf(name: string, since: EarlierRelease): Format<{ readonly snapshot: string }> {
  return {
    name,
    since,
    write: async (releases, release) => ({ snapshot: await exportedBy(releases, release, name, `${name}.json`) }),
  };
}

export const exportedApi = filesOf("exported-api", "1.3");
export const markedApi = filesOf("marked-api", "1.4");
export const prefixedApi = filesOf("prefixed-api", "1.5", "--service-prefix");
export const numberedApi = snapshotOf("numbered-api", "1.3");
export const pipedApi = snapshotOf("piped-api", "1.10");

export const formats = [exportedApi, markedApi, prefixedApi, numberedApi, pipedApi];
