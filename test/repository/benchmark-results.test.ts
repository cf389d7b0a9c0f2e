import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { benchmarkFiles } from "../../bench/support/benchmark-results.ts";
import { root } from "../../tooling/repository.ts";

test("the chart, the headline and the table of gRPC on realistic work show the saved results", () => {
  assert.match(benchmarkFiles().get("docs/benchmarks.md") ?? "", /<!-- results -->\n\n\| workload/);
  assert.match(benchmarkFiles().get("README.md") ?? "", /<!-- results -->\n\nWith 1,000 calls/);
  for (const [path, text] of benchmarkFiles()) assert.equal(readFileSync(join(root, path), "utf8"), text, path);
});
