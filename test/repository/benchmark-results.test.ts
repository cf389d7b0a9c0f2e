import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { compare, type Side } from "../../bench/support/compare.ts";
import { notMeasured, type Results, type SavedRow, sectionsOf } from "../../bench/support/published.ts";
import { readResults } from "../../bench/support/results.ts";
import { withSections } from "../../bench/support/sections.ts";
import { describeRatio, ratioOf } from "../../bench/support/statistics.ts";
import { root } from "../../tooling/repository.ts";

test("the README and the manual show the saved results", () => {
  for (const [path, sections] of Object.entries(sectionsOf(readResults()))) {
    assert.equal(readFileSync(join(root, path), "utf8"), withSections(path, sections), path);
  }
});

test("every published table has saved results, all from one commit without edits, on one machine", () => {
  for (const [name, text] of Object.values(sectionsOf(readResults())).flatMap((page) => Object.entries(page))) {
    assert.notEqual(text, notMeasured, name);
    assert.doesNotMatch(text, /NaN|Infinity|with edits|; and of /, name);
  }
});

test("a ratio has the interval of Student's t, and is a tie if that includes 1", () => {
  assert.equal(describeRatio(ratioOf([1, 2, 4], [4, 4, 4]), 2), "tie, 0.50 (0.09 to 2.79)");
  assert.equal(describeRatio(ratioOf([49, 50, 51, 50, 50], [100, 100, 100, 100, 100]), 3), "0.500 (0.491 to 0.509)");
});

/** A row whose rivals each take 100 µs and 20 MiB. */
function row(title: string, togetherUs: number, turnsUs = togetherUs, ours = "Pipit"): SavedRow {
  const rivals = ours === "Pipit" ? ["grpc-js", "grpc-go", "tonic"] : ["tRPC", "Hono"];
  const samples = (own: number, other: number) => ({
    [ours]: [own, own],
    ...Object.fromEntries(rivals.map((rival) => [rival, [other, other]])),
  });
  return {
    title,
    machine: "Pipit at commit abc",
    versions: "tonic 2.0.0",
    cpuUs: { together: samples(togetherUs, 100), turns: samples(turnsUs, 100) },
    peakMiB: samples(togetherUs, 20),
  };
}

const results: Results = {
  times: {
    workloads: { a: row("agrees", 50, 59), b: row("worse in turns", 50, 70), c: row("better in turns", 200, 100) },
    calls: { echo: row("1 kB", 30, 30, "Pipit, with Zod") },
  },
  counts: {},
};

test("a table shows and marks the worse ratio where the modes differ by more than a fifth", () => {
  const table = sectionsOf(results)["docs/benchmarks.md"]?.["workloads"] ?? "";
  assert.match(table, /^\| agrees \| 59 \| 0.50 \(0.50 to 0.50\) \|/m);
  assert.match(table, /^\| worse in turns \| 70 \| 0.70 \(0.70 to 0.70\) † \|/m);
  assert.match(table, /^\| better in turns \| 100 \| 2.00 \(2.00 to 2.00\) † \|/m);
});

test("the page names each source and each rival once", () => {
  const sourcesOf = (saved: Results): string | undefined => sectionsOf(saved)["docs/benchmarks.md"]?.["sources"];
  assert.equal(sourcesOf(results), "The figures are those of Pipit at commit abc.\n\nThe rivals are tonic 2.0.0.");
  const distance = { machine: "Pipit at commit def", versions: "", lines: [{ workload: "a call", Pipit: "1" }] };
  assert.match(sourcesOf({ ...results, counts: { distance } }) ?? "", /commit abc; and of Pipit at commit def\./);
});

test("the README has the best, median and worst published ratio, the memory and a JSON call", () => {
  const summary = sectionsOf(results)["README.md"]?.["results"] ?? "";
  assert.ok(summary.includes("| grpc-go (Go) | 0.50 | 0.70 | 2.0 | 20 to 20 MiB |"));
  assert.match(summary, /Pipit needs 50 to 200 MiB.* 0.30 times the CPU time of tRPC/);
});

test("a comparison leaves out the warm-up, starts each round afresh, and verifies all calls", async () => {
  const verified: number[] = [];
  const side =
    (usPerCall: number): Side =>
    async () => {
      let made = 0;
      return {
        run: async (calls) => void (made += calls),
        cpuUs: () => made * usPerCall + Math.min(made, 120) * 1000,
        peakMiB: () => 1,
        verify: async (calls) => void verified.push(calls - made),
        stop() {},
      };
    };
  const sides = { fast: side(2), slow: side(3) };
  const steady = await compare(sides, { warmUp: 120, slice: 10 }, ["together", "turns"], 2);
  assert.deepEqual(steady.cpuUs, { together: { fast: [2, 2], slow: [3, 3] }, turns: { fast: [2, 2], slow: [3, 3] } });
  assert.deepEqual(verified, [0, 0, 0, 0]);
  const first = await compare(sides, { warmUp: 0, slice: 10 }, ["together", "turns"], 2);
  assert.deepEqual(first.cpuUs.turns, { fast: [1002, 1002], slow: [1003, 1003] });
});
