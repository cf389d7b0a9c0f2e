/**
 * The search of ../search.ts for files that were written by hand. Their clients may never have had a contract, so only
 * the check of the file counts. Each export must keep the numbers of remaining members, and reserve the others.
 */
import assert from "node:assert/strict";
import type { TestContext } from "node:test";
import { drawsOf } from "../draws.ts";
import { moduleOf, reader } from "../verdict.ts";
import { contractOf, drawApi } from "./api.ts";
import { findHarm } from "./calls.ts";
import { editsOf, type Version } from "./edits.ts";
import { type Language, languages } from "./files.ts";

/** The share of seeds that must pass strictly, so that a broken export or check cannot empty the search. */
const minPassedShare = 0.3;

/** A history passes the check and harms no call, or the export or check stops it, or it shows a fault. */
type Outcome = "passed" | "stopped" | { readonly fault: string };

/** Searches `count` seeds in each language, prints its statistics, and fails if it finds a fault. */
export async function assertHandwrittenSearch(
  t: Pick<TestContext, "diagnostic">,
  firstSeed: number,
  count: number,
): Promise<void> {
  for (const language of languages) {
    const outcomes: Outcome[] = [];
    for (let seed = firstSeed; seed < firstSeed + count; seed++) outcomes.push(await runSeed(language, seed));
    const faults = outcomes.flatMap((outcome) => (typeof outcome === "object" ? outcome.fault : []));
    assert.equal(faults.length, 0, `${faults.length} ${language.name} seeds show a fault. The first is ${faults[0]}`);
    const passed = outcomes.filter((outcome) => outcome === "passed").length;
    t.diagnostic(`${passed} of ${count} ${language.name} histories pass strictly, and hold`);
    assert.ok(passed >= minPassedShare * count, `Too few ${language.name} histories were called`);
  }
}

async function runSeed(language: Language, seed: number): Promise<Outcome> {
  const { format } = language;
  const draws = drawsOf(seed);
  const api = drawApi(draws, language.name === "thrift" ? ["ping", "reset"] : []);
  const old: Version = { ...api, text: language.write(api, draws) };
  const edits = Array.from({ length: 1 + draws.below(3) }, () => draws.pick(Object.entries(editsOf[language.name])));
  let now = old;
  const faulty = (text: string): Outcome => ({
    fault: `seed ${seed} (${edits.map(([name]) => name).join(", ")}): ${text}\nold:\n${old.text}\nnow:\n${now.text}`,
  });
  for (const [, apply] of edits) {
    const edited = { ...now, ...apply(now, draws) };
    const { text, problems } = format.exportFile(...fileOf(edited));
    if (problems.length > 0) return "stopped";
    now = { ...edited, text };
    const fault = findExportFault(language, edited, now);
    if (fault !== undefined) return faulty(fault);
  }
  const comparison = [...fileOf(now), reader(old.text)] as const;
  if (format.breaks(...comparison).length > 0 || format.risks(...comparison).length > 0) return "stopped";
  const harm = await findHarm(language, old, now);
  return harm === undefined ? "passed" : faulty(`the check passed, but ${harm}`);
}

/** Describes a member that an export has renumbered, or has removed without reserving its number. */
function findExportFault(language: Language, before: Version, after: Version): string | undefined {
  const numbers = language.numbersIn(after.text);
  for (const [path, old] of language.numbersIn(before.text)) {
    const now = numbers.get(path) ?? old;
    if (now !== old) return `the export renumbered ${path} from ${old} to ${now}`;
  }
  return language.format
    .breaks(...fileOf(after), reader(before.text))
    .find((line) => /not reserved|renamed/.test(line));
}

/** The arguments with which a format exports or checks a version. */
function fileOf(version: Version): Parameters<Language["format"]["mismatches"]> {
  return [moduleOf(contractOf(version)), "api", reader(version.text)];
}
