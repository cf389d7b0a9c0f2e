import assert from "node:assert/strict";
import { after, test } from "node:test";
import { isDeepStrictEqual } from "node:util";
import { deserialize } from "node:v8";
import { type ByVersion, differences } from "./comparison/differences.ts";
import type { Observations } from "./comparison/program.ts";
import { firstVersionOf, programs } from "./comparison/programs.ts";
import { Releases } from "./releases.ts";
import { peersSince, type Release, releasesSince } from "./sources.ts";

/* Ordinary programs observe the same with every release since 1.0, except as listed in comparison/differences.ts. */

function releasesOf(program: string): readonly Release[] {
  return [...peersSince(firstVersionOf(program)), "today"];
}

const versions = [...releasesSince("1.0"), "today" as const];
const tested = new Set(Object.keys(programs).flatMap(releasesOf));
const compared = versions.filter((version) => tested.has(version));
const releases = new Releases([...tested].filter((release) => release !== "today"));
after(() => releases[Symbol.asyncDispose]());
const runners = await Promise.all(
  compared.map(async (version) => ({ version, runner: await releases.start(version, "compared") })),
);

function differsFromToday(values: Partial<ByVersion>): boolean {
  return Object.values(values).some((value) => !isDeepStrictEqual(value, values.today));
}

/** Runs a program with each version, and returns the observations on which they disagree. */
async function observedDifferences(program: string, transport: string): Promise<Record<string, Partial<ByVersion>>> {
  const selected = runners.filter(({ version }) => releasesOf(program).includes(version));
  const runs = await Promise.all(
    selected.map(async ({ version, runner }) => {
      const printed = (await runner.request([program, transport])) as string;
      return [version, deserialize(Buffer.from(printed, "base64")) as Observations] as const;
    }),
  );
  for (const [version, observed] of runs) {
    if (observed instanceof Error) assert.fail(`The program failed with ${version}: ${observed.message}`);
  }
  const found: Record<string, Partial<ByVersion>> = {};
  for (const name of runs.flatMap(([, observed]) => Object.keys(observed))) {
    const values = Object.fromEntries(runs.map(([version, observed]) => [version, observed[name]]));
    if (differsFromToday(values)) found[name] = values;
  }
  return found;
}

/** The value in each compared version. A version that is not listed has the value of its predecessor. */
function inEachVersion(program: string, since: Readonly<Record<string, unknown>>): Partial<ByVersion> {
  const values: Record<string, unknown> = {};
  let value: unknown;
  for (const version of versions) {
    if (version in since) value = since[version];
    if (releasesOf(program).includes(version)) values[version] = value;
  }
  return values;
}

function listedDifferences(program: string, transport: string): Record<string, Partial<ByVersion>> {
  return Object.fromEntries(
    differences
      .filter((listed) => listed.programs.includes(program) && (listed.over?.includes(transport) ?? true))
      .filter(({ since }) => differsFromToday(inEachVersion(program, since)))
      .flatMap(({ observations, since }) => observations.map((name) => [name, inEachVersion(program, since)])),
  );
}

for (const [program, variants] of Object.entries(programs)) {
  for (const transport of Object.keys(variants)) {
    test(`${program} [${transport}]: releases differ only as listed`, async () => {
      assert.deepEqual(await observedDifferences(program, transport), listedDifferences(program, transport));
    });
  }
}

test("every listed difference has two values, and names programs and transports that exist", () => {
  for (const { reason, programs: names, over = [], since } of differences) {
    const [first, ...later] = Object.values(since);
    const changes = later.some((value) => !isDeepStrictEqual(value, first));
    assert.ok(changes, reason);
    for (const name of names) {
      const variants = programs[name];
      assert.ok(variants !== undefined && over.every((transport) => transport in variants), name);
      assert.ok(firstVersionOf(name) in since, reason);
    }
  }
});
