// Runs the tests from sources on Bun and Deno, for the packages that support them. It leaves out most long tests, whose
// results are the same everywhere. `RUNTIME_MATRIX=full` runs them all. The runtimes are npm packages, installed once per machine.
import assert from "node:assert/strict";
import { join } from "node:path";
import { describe, test } from "node:test";
import { type RunResult, run } from "../../../tooling/run.ts";
import { testFiles } from "../../../scripts/support/test-files.ts";
import { installedTool } from "../../../tooling/tools.ts";

/** The major version of each runtime, by the name of its npm package and of its binary. */
const versions = { bun: "1", deno: "2" } as const;

type Runtime = keyof typeof versions;

/** Packages that run on any runtime. */
const purePackages = ["packages/codec/", "packages/balancer/", "packages/formats/", "packages/protobuf/"];

/** The tests of the laws of a call, over memory, the simulated network and TCP. */
const laws = "packages/conformance/test/guarantees/";

/** The call guarantees on random scenes. */
const wholeStack = "test/stress/fuzz/whole-stack";

/** What Bun and Deno are tested with: everything without sockets, and the laws. */
const portable = [
  ...purePackages,
  "packages/simulation/",
  "packages/core/",
  "packages/connection/",
  "packages/protocol/",
  "packages/registry/src/local/memory",
  laws,
  wholeStack,
];

/** What Bun and Deno test by default. */
const quickPaths = [...purePackages, laws, wholeStack, "packages/registry/test/gossip/trace"];

/** Long tests that run by default, because their results depend on the runtime. */
const runtimeDependent = /\/guarantees\/\d|\/transport-tcp\//;

/** Bun and Deno run one test file at a time, and would leave the second core of CI idle. */
const runtimesAtOnce = 2;

/** Several times what a slow machine needs: only a run that hangs takes this long. */
const [runtimeTimeoutMs, quickTimeoutMs] = [3_600_000, 1_200_000];

/** Bun's default is five seconds per test, which is too short on a busy machine. */
const testTimeoutMs = 600_000;

const isFull = process.env["RUNTIME_MATRIX"] === "full";

describe("the tests pass", { concurrency: runtimesAtOnce }, () => {
  for (const runtime of ["bun", "deno"] as const) test(runtime, () => assertPasses(runtime, selectedFiles()));
});

function selectedFiles(): string[] {
  if (isFull) return testFiles(portable, true);
  return testFiles(quickPaths, true).filter((path) => !path.includes(".long.") || runtimeDependent.test(path));
}

async function assertPasses(tool: Runtime, files: readonly string[]): Promise<void> {
  const binary = join(await installedTool(tool, versions[tool]), "../.bin", tool);
  const { ok, output } = await testsOn(tool, binary, files);
  assert.ok(ok, output);
  const tests = countTests(tool, output);
  assert.ok(tests >= files.length && files.length > 0, `${tests} tests ran in ${files.length} files:\n${output}`);
}

/** Both support node:test. */
function testsOn(tool: Runtime, binary: string, files: readonly string[]): Promise<RunResult> {
  const options = { timeoutMs: isFull ? runtimeTimeoutMs : quickTimeoutMs, env: { NO_COLOR: "1" } };
  const paths = files.map((path) => `./${path}`);
  // On Node, scripts/test.ts loads this file.
  const flags = ["--conditions=pipit-source", "--preload=./scripts/support/compile-early.mjs"];
  switch (tool) {
    case "bun":
      // Without --isolate, all files share their modules, and one that disables code generation does so for the rest.
      return run(binary, ["test", "--isolate", "--timeout", String(testTimeoutMs), ...flags, ...paths], options);
    case "deno":
      return run(binary, ["test", "--allow-all", "--no-check", "--no-lock", ...flags, ...paths], options);
  }
}

/** The number of tests that the runtime reports. Fewer than one per file means that it skipped files. */
function countTests(tool: Runtime, output: string): number {
  const pattern = { bun: /^Ran (\d+) tests? across/m, deno: /^\w+ \| (\d+) passed/m }[tool];
  return Number(pattern.exec(output)?.[1] ?? 0);
}
