import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import {
  benchmarkFiles,
  chartOf,
  methodsTableOf,
  paragraphOf,
  type ResultRow,
  type Results,
  ratiosOf,
  tablesOf,
} from "../../bench/support/benchmark-results.ts";
import { ratioSpread } from "../../bench/support/statistics.ts";
import { root } from "../../tooling/repository.ts";

test("the chart, the paragraph and the tables of gRPC on realistic work show the saved results", () => {
  assert.match(benchmarkFiles().get("docs/benchmarks.md") ?? "", /<!-- results -->\n\n\| CPU time/);
  assert.match(benchmarkFiles().get("README.md") ?? "", /<!-- results -->\n\nThe \[benchmarks/);
  for (const [path, text] of benchmarkFiles()) assert.equal(readFileSync(join(root, path), "utf8"), text, path);
});

/** A system's memory is ten times its CPU time, and its latency a tenth. Pipit's rounds differ from their median by the share `noise`. */
function row(about: string, times: Readonly<Record<string, number>>, noise = 0): ResultRow {
  const rounds = [1 - noise, 1 + noise].map((factor) => factor * (times["Pipit"] as number));
  const entries = Object.entries(times).map(([system, cpuUs]) => {
    const spread = ratioSpread(rounds, [cpuUs, cpuUs]);
    const ratios = system === "Pipit" ? {} : { cpuRatio: spread, memoryRatio: spread };
    return [system, { cpuUs, firstUs: cpuUs * 3, peakMiB: cpuUs * 10, p99Ms: cpuUs / 10, ...ratios }];
  });
  return { name: about, about, figures: Object.fromEntries(entries) };
}

const results: Results = {
  machine: "Pipit 1.0.0",
  rivals: "tonic 2.0.0",
  rows: [
    row("lists", { Pipit: 20, tonic: 10, "grpc-go": 40, "grpc-js": 80 }),
    row("files", { Pipit: 30, tonic: 60, "grpc-go": 50, "default grpc-go": 10, "grpc-js": 70 }),
    row("pings", { Pipit: 4, tonic: 5, "grpc-go": 8, "grpc-js": 40, "default grpc-js": 50 }),
    row("clients", { Pipit: 1, "grpc-js": 1234 }),
  ],
};

test("the paragraph compares server workloads with each rival, in the faster of its setups", () => {
  const text = paragraphOf(results);
  assert.match(text, /grpc-js, its CPU time is lower in every workload\./);
  assert.match(text, /grpc-go, its CPU time is lower at best, and 3\.0 times as high at worst\./);
  assert.match(text, /needs up to 300 MiB of memory\./);
});

const withTimes = (times: readonly number[], noise: number): Results => ({
  ...results,
  rows: times.map((Pipit) => row("lists", { Pipit, tonic: 20, "grpc-go": 100, "grpc-js": 200 }, noise)),
});

test("a spread pairs the samples of each round", () => {
  assert.deepEqual(ratioSpread([10, 30, 16], [20, 40, 40]), [0.4, 0.75]);
});

test("a large gap within the spread is a tie, in either direction", () => {
  const noisy = withTimes([80, 130], 0.3);
  assert.match(paragraphOf(noisy), /grpc-go, its CPU time is tied in every workload\./);
  assert.match(ratiosOf(noisy), /\| lists \| 4\.0 \(2\.80 to 5\.20\) \| tie, 0\.80 \(0\.56 to 1\.04\) \|/);
  assert.match(paragraphOf(withTimes([130], 0.3)), /which is more than tonic needs\./);
  for (const time of [18, 22]) assert.ok(tablesOf(withTimes([time], 0.3)).includes(`| **${time}** | **20** | 100 |`));
});

test("a small gap beyond the spread is no tie", () => {
  const quiet = withTimes([95, 110], 0.02);
  assert.match(paragraphOf(quiet), /grpc-go, its CPU time is lower at best, and 1\.1 times as high at worst\./);
  assert.doesNotMatch(ratiosOf(quiet), /tie/);
});

test("a tie with a higher median does not hide a loss", () => {
  const rows = [...withTimes([150], 0.5).rows, ...withTimes([120], 0).rows];
  assert.match(paragraphOf({ ...results, rows }), /grpc-go, its CPU time is tied at best, and 1\.2 times as high/);
});

test("the paragraph has three figures even if Pipit loses to every rival", () => {
  assert.deepEqual(paragraphOf(withTimes([300, 400], 0)).match(/\d[\d.]*/g), ["4.0", "20", "4000"]);
});

test("the mix of 300 methods counts in the paragraph, and its table compares it with the control", () => {
  const rows = [row("300 methods", { Pipit: 50, "grpc-go": 10 }), row("1 method", { Pipit: 20, "grpc-go": 1 })];
  const methods = { ...results, sizes: "", rows };
  assert.match(paragraphOf({ ...results, methods }), /grpc-go, .* 5\.0 times as high[^]*up to 500 MiB/);
  assert.match(ratiosOf({ ...results, methods }), /\| 300 methods \| {2}\| 5\.0 /);
  assert.ok(methodsTableOf(methods).includes("| Pipit | 150 / 60 | 50 / 20 | 2.5 | 500 / 200 |"));
});

test("the tables show both setups of a rival, mark the lowest time, and name the versions", () => {
  const text = tablesOf(results);
  for (const part of [
    "| files | 30 | 60 | 50 (**10**) | 70 |",
    "| clients | **1.0** |  |  | 1,200 |",
    "| files | 300 / 3.0 | 600 / 6.0 | 500 / 5.0 (100 / 1.0) | 700 / 7.0 |",
    results.machine,
    results.rivals,
  ])
    assert.ok(text.includes(part), part);
});

test("the chart has every server workload, with bars in proportion to the times", () => {
  const panels = chartOf(results).split("<g ").slice(1);
  assert.deepEqual(
    panels.map((panel) => />(\w+)</.exec(panel)?.[1]),
    ["Lists", "Files", "Pings"],
  );
  assert.deepEqual(panels[1]?.match(/(?<=width=")\d+/g), ["90", "180", "30", "210"]);
});
