import assert from "node:assert/strict";
import { after, test } from "node:test";
import { isDeepStrictEqual } from "node:util";
import { deserialize } from "node:v8";
import { type ByVersion, differences, versions } from "./comparison/differences.ts";
import type { Observations } from "./comparison/program.ts";
import { programs } from "./comparison/programs.ts";
import { Releases } from "./releases.ts";

/* Ordinary programs observe the same with every release since 1.0, except as listed in comparison/differences.ts. */

const releases = new Releases(Object.values(versions).filter((release) => release !== "today"));
after(() => releases[Symbol.asyncDispose]());
const runners = await Promise.all(
  Object.entries(versions).map(async ([version, release]) => ({
    version,
    runner: await releases.start(release, "compared"),
  })),
);

/** Runs a program with each version, and returns the observations on which they disagree. */
async function observedDifferences(program: string, transport: string): Promise<Record<string, Partial<ByVersion>>> {
  const runs = await Promise.all(
    runners.map(async ({ version, runner }) => {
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
    if (Object.values(values).some((value) => !isDeepStrictEqual(value, values["today"]))) found[name] = values;
  }
  return found;
}

/** Gives each version that is not listed the value of its predecessor. */
function inEachVersion(since: Readonly<Record<string, unknown>>): ByVersion {
  let value: unknown;
  const entries = Object.keys(versions).map((version) => {
    if (version in since) value = since[version];
    return [version, value];
  });
  return Object.fromEntries(entries) as ByVersion;
}

function listedDifferences(program: string, transport: string): Record<string, ByVersion> {
  return Object.fromEntries(
    differences
      .filter((listed) => listed.programs.includes(program) && (listed.over?.includes(transport) ?? true))
      .flatMap(({ observations, since }) => observations.map((name) => [name, inEachVersion(since)])),
  );
}

for (const [program, variants] of Object.entries(programs)) {
  for (const transport of Object.keys(variants)) {
    test(`${program} [${transport}]: releases differ only as listed`, async () => {
      assert.deepEqual(await observedDifferences(program, transport), listedDifferences(program, transport));
    });
  }
}

test("every listed difference names programs and transports that exist", () => {
  for (const { programs: names, over = [] } of differences) {
    for (const name of names) {
      const variants = programs[name];
      assert.ok(variants !== undefined && over.every((transport) => transport in variants), name);
    }
  }
});
