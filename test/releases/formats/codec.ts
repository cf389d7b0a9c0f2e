import { readFileSync } from "node:fs";
import { compress, type Format } from "../fixtures.ts";
import type { StoredFrames } from "../programs/framed.ts";
import type { StoredContacts } from "../programs/migrated.ts";
import type { Stored } from "../programs/stored.ts";
import type { StoredOrders } from "../programs/versioned.ts";
import type { Releases } from "../releases.ts";
import type { Release } from "../sources.ts";

/** Each prints what it stores, and then reads what it is sent. */
export type CodecProgram = "stored" | "precompiled" | "versioned" | "migrated" | "framed" | "hessian-values";

async function printedBy<Data>(releases: Releases, release: Release, program: CodecProgram): Promise<Data> {
  return (await releases.start(release, program)).last as Data;
}

export function byType(stored: readonly Stored[]): Record<string, Stored> {
  return Object.fromEntries(stored.map((one) => [one.type, one]));
}

export const codecValues: Format<Record<string, Stored>> = {
  name: "codec-values",
  since: "0.1",
  write: async (releases, release) => byType(await printedBy(releases, release, "stored")),
};

/** `precompiled` refuses a module from before 1.1, and says to build it again. */
export const precompiledModules: Format<Record<string, string>> = {
  name: "precompiled-modules",
  since: "1.1",
  write: (releases, release) => printedBy(releases, release, "precompiled"),
};

export const versionedValues: Format<StoredOrders> = {
  name: "versioned-values",
  since: "1.2",
  write: (releases, release) => printedBy(releases, release, "versioned"),
};

export const migratedValues: Format<{ readonly contacts: StoredContacts }> = {
  name: "migrated-values",
  since: "1.4",
  write: async (releases, release) => ({ contacts: await printedBy(releases, release, "migrated") }),
};

export const frames: Format<{ readonly file: string }> = {
  name: "frames",
  since: "1.7",
  async write(releases, release) {
    const { file } = await printedBy<StoredFrames>(releases, release, "framed");
    return { file: compress(readFileSync(file)) };
  },
};

export const hessianValues: Format<{ readonly hex: string }> = {
  name: "hessian-values",
  since: "1.10",
  write: (releases, release) => printedBy(releases, release, "hessian-values"),
};

export const formats = [codecValues, precompiledModules, versionedValues, migratedValues, frames, hessianValues];
