import assert from "node:assert/strict";
import type { TestContext } from "node:test";
import { routes } from "./deployment.ts";
import { type Result, searchSeeds } from "./search.ts";

/** The share of harmless edits without a break that may fail the check. */
const maxFalseAlarmShare = 0.06;
/** The share of seeds that must pass the check on each route, so that a broken export cannot empty the search. */
const minPassedShare = 0.08;

/** Searches `count` seeds, prints its statistics, and fails if a check missed any harm or raised too many alarms. */
export async function assertSearch(
  t: Pick<TestContext, "diagnostic">,
  firstSeed: number,
  count: number,
): Promise<void> {
  const results = await searchSeeds(firstSeed, count);
  const harmless = results.filter(({ probes }) => probes.every(({ harms }) => harms.length === 0));
  const falseAlarms = harmless.filter(({ probes }) => probes.some(({ isStopped }) => isStopped));
  t.diagnostic(`${results.length} of ${count} edits have no break`);
  t.diagnostic(`${harmless.length} of them are harmless, of which ${falseAlarms.length} fail the check`);
  const excuses = results.flatMap((result) => [
    ...new Set(passedProbes(result).flatMap((probe) => [...probe.excuses])),
  ]);
  for (const excuse of new Set(excuses))
    t.diagnostic(`Excused in ${excuses.filter((each) => each === excuse).length} edits: ${excuse}`);

  const missed = results.flatMap((result) => result.missed.slice(0, 1));
  assert.equal(missed.length, 0, `The check missed harm in ${missed.length} edits:\n${missed.join("\n")}`);
  assert.ok(falseAlarms.length <= maxFalseAlarmShare * harmless.length, "Too many harmless edits fail the check");
  for (const route of routes) {
    const passed = results.flatMap(passedProbes).filter((probe) => probe.route === route);
    t.diagnostic(`${passed.length} edits pass the check, and hold over ${route}`);
    assert.ok(passed.length >= minPassedShare * count, `Too few edits were called over ${route}`);
  }
}

function passedProbes({ probes }: Result): Result["probes"] {
  return probes.filter(({ isStopped }) => !isStopped);
}
