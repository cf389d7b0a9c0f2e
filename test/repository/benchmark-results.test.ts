import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import {
  benchmarkFiles,
  chartOf,
  paragraphOf,
  type ResultRow,
  type Results,
  tablesOf,
} from "../../bench/support/benchmark-results.ts";
import { root } from "../../tooling/repository.ts";

test("the chart, the paragraph and the tables of gRPC on realistic work show the saved results", () => {
  assert.match(benchmarkFiles().get("docs/benchmarks.md") ?? "", /<!-- results -->\n\n\| CPU time/);
  assert.match(benchmarkFiles().get("README.md") ?? "", /<!-- results -->\n\nThe \[benchmarks/);
  for (const [path, text] of benchmarkFiles()) assert.equal(readFileSync(join(root, path), "utf8"), text, path);
});

/** A system's memory is ten times its CPU time, and its latency a tenth. */
function row(about: string, times: Readonly<Record<string, number>>): ResultRow {
  const entries = Object.entries(times).map(([system, cpuUs]) => [
    system,
    { cpuUs, peakMiB: cpuUs * 10, p99Ms: cpuUs / 10 },
  ]);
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

test("the paragraph calls a gap of 14 % about equal, in either direction", () => {
  const rows = [86, 114].map((Pipit) => row("lists", { Pipit, tonic: 50, "grpc-go": 100, "grpc-js": 200 }));
  const text = paragraphOf({ ...results, rows });
  assert.match(text, /grpc-go, its CPU time is about equal in every workload\./);
  assert.match(text, /tonic, its CPU time is higher at best, and 2\.3 times as high at worst\./);
  assert.match(text, /which is more than tonic needs\./);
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
