// The simulation of `once` (test/stress/once), in the middle of a rolling upgrade. Each simulated process runs the real
// code of one release.
import assert from "node:assert/strict";
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test } from "node:test";
import { pathToFileURL } from "node:url";
import { build } from "esbuild";
import { root } from "../../tooling/repository.ts";
import type { Library } from "../stress/once/environment.ts";
import { simulate } from "../stress/once/simulation.ts";
import { upgradeScenarioOf } from "../stress/once/upgrade-scenario.ts";
import { verdictOf } from "../stress/once/verdict.ts";
import { entriesIn } from "./packages.ts";
import { peer, sourceOf } from "./sources.ts";

/** Searches the seeds from 1 to `count`, until one fails. `SEEDS=7,42` runs those instead, and prints them. */
export function testOnceDuringUpgrade(count: number): void {
  const chosen = process.env["SEEDS"]?.split(",").map(Number);
  const seeds = chosen ?? Array.from({ length: count }, (_, index) => index + 1);
  // A scenario makes dozens of errors, whose stacks cost time and say nothing.
  if (chosen === undefined) Error.stackTraceLimit = 0;

  test(`${seeds.length} seeds: a rolling upgrade from ${peer}, or its rollback, doubles and loses no order`, async (t) => {
    const earlier = await loadEarlier();
    const routes = new Map<string, number>();
    let replayedAcrossReleases = 0;
    for (const seed of seeds) {
      const scenario = upgradeScenarioOf(seed);
      const history = await simulate(scenario, earlier);
      const report = [JSON.stringify(scenario), ...history.lines].join("\n");
      if (chosen !== undefined) console.log(report);
      const { failures, admittedBy } = verdictOf(scenario, history);
      const faults = [...failures, ...admittedBy.map(({ name }) => name)];
      if (faults.length > 0) assert.fail(`Seed ${seed}: ${faults.join("; ")}\n${report}`);
      for (const { route } of history.runs.filter(({ isSaved }) => isSaved))
        routes.set(route, (routes.get(route) ?? 0) + 1);
      replayedAcrossReleases += history.replaysAcrossReleases;
    }
    t.diagnostic(`Saved orders: ${[...routes].map(([route, orders]) => `${route}: ${orders}`).join("; ")}`);
    t.diagnostic(`${replayedAcrossReleases} replies were stored by one release, and found by the other`);
    if (chosen !== undefined) return;
    // Either release as the caller, the server, and each of up to two gateways.
    assert.equal(routes.size, 4 + 8 + 16);
    assert.ok(replayedAcrossReleases > 0);
  });
}

/** Builds the simulation's `library.ts` from the sources of the earlier release. */
async function loadEarlier(): Promise<Library> {
  const repository = sourceOf(peer);
  const folder = mkdtempSync(join(tmpdir(), "pipit-once-upgrade-"));
  const outfile = join(folder, "library.mjs");
  try {
    const { metafile } = await build({
      stdin: {
        contents: readFileSync(join(root, "test/stress/once/library.ts"), "utf8"),
        resolveDir: join(repository, "test/stress/once"),
        loader: "ts",
      },
      alias: Object.fromEntries(
        [...entriesIn(repository)].map(([name, file]) => [name, join(repository, `${file}.ts`)]),
      ),
      conditions: ["pipit-source"],
      bundle: true,
      format: "esm",
      platform: "node",
      target: "node26",
      outfile,
      absWorkingDir: repository,
      metafile: true,
    });
    const foreign = Object.keys(metafile.inputs).filter((path) => path.startsWith(".."));
    assert.deepEqual(foreign, [], `These files are not from ${peer}`);
    return (await import(pathToFileURL(outfile).href)) as Library;
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}
