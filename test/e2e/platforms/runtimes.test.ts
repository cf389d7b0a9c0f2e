// Runs the tests from sources on other runtimes: on each Node version, and on Bun and Deno for the packages that support
// them. It tests every package only on the newest Node, and leaves out most long tests, whose results are the same
// everywhere. `RUNTIME_MATRIX=full` runs them all. The runtimes are npm packages, installed once per machine.
import assert from "node:assert/strict";
import { join } from "node:path";
import { describe, test } from "node:test";
import { type RunResult, run } from "../../../tooling/run.ts";
import { filesOfTask, testFiles } from "../../../scripts/support/test-files.ts";
import { installedTool } from "../../../tooling/tools.ts";

interface Runtime {
  readonly name: string;
  /** The npm package with the runtime's binary, which has the same name. */
  readonly tool: "node" | "bun" | "deno";
  readonly version: string;
  /** The start of the paths of its test files. */
  readonly paths: readonly string[];
  readonly quickPaths: readonly string[];
}

/** Packages that run on any runtime. */
const purePackages = ["packages/codec/", "packages/balancer/", "packages/formats/", "packages/protobuf/"];

/** The tests of the laws of a call, over memory, the simulated network and TCP. */
const laws = "packages/conformance/test/guarantees/";

/** The call guarantees on random scenes. */
const wholeStack = "test/stress/fuzz/whole-stack";

/** The tests of the product, without those of the apps and of the repository. */
const everything = ["packages/", "test/integration/", "test/recipes/", "test/stress/"];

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

/** What the Node versions between the oldest, which runs all tests, and the newest test by default. */
const betweenPaths = [
  laws,
  wholeStack,
  "packages/registry/test/gossip/trace",
  "test/integration/client/outliving-calls",
  "test/integration/client-and-server/without-context-frames",
];

/** Long tests that run by default, because their results depend on the runtime. */
const runtimeDependent = /\/guarantees\/\d|\/transport-tcp\//;

/** The longest first, so that the others run beside it. */
const runtimes: readonly Runtime[] = [
  { name: "node26", tool: "node", version: "26", paths: everything, quickPaths: everything },
  { name: "node22", tool: "node", version: "22", paths: everything, quickPaths: betweenPaths },
  { name: "node24", tool: "node", version: "24", paths: everything, quickPaths: betweenPaths },
  { name: "bun", tool: "bun", version: "1", paths: portable, quickPaths },
  { name: "deno", tool: "deno", version: "2", paths: portable, quickPaths },
];

/** Bun and Deno run one test file at a time, and would leave the second core of CI idle. */
const runtimesAtOnce = 2;

/** Several times what a slow machine needs: only a run that hangs takes this long. */
const [runtimeTimeoutMs, quickTimeoutMs] = [3_600_000, 1_200_000];

/** Bun's default is five seconds per test, which is too short on a busy machine. */
const testTimeoutMs = 600_000;

const isFull = process.env["RUNTIME_MATRIX"] === "full";

describe("the tests pass", { concurrency: runtimesAtOnce }, () => {
  for (const runtime of runtimes) test(runtime.name, () => assertPasses(runtime, filesFor(runtime)));
  // The stage `long` runs these on Node 20, where they leave out the TLS servers of node:http2.
  test("TCP resets on Node 24", () =>
    assertPasses({ tool: "node", version: "24" }, filesOfTask("test:long", ["test/stress/tcp-resets/"])));
});

function filesFor({ paths, quickPaths }: Runtime): string[] {
  if (isFull) return testFiles(paths, true);
  return testFiles(quickPaths, true).filter((path) => !path.includes(".long.") || runtimeDependent.test(path));
}

async function assertPasses(
  { tool, version }: Pick<Runtime, "tool" | "version">,
  files: readonly string[],
): Promise<void> {
  const binary = join(await installedTool(tool, version), "../.bin", tool);
  const { ok, output } = await testsOn(tool, binary, files);
  assert.ok(ok, output);
  const tests = countTests(tool, output);
  assert.ok(tests >= files.length && files.length > 0, `${tests} tests ran in ${files.length} files:\n${output}`);
}

/** All three support node:test, but take the source condition in different ways. */
function testsOn(tool: Runtime["tool"], binary: string, files: readonly string[]): Promise<RunResult> {
  const options = { timeoutMs: isFull ? runtimeTimeoutMs : quickTimeoutMs, env: { NO_COLOR: "1" } };
  const paths = files.map((path) => `./${path}`);
  const condition = "--conditions=pipit-source";
  // On Node, scripts/test.ts loads this file.
  const flags = [condition, "--preload=./scripts/support/compile-early.mjs"];
  switch (tool) {
    case "node":
      return run(binary, [condition, "--import", "tsx", "scripts/test.ts", ...files], options);
    case "bun":
      // Without --isolate, all files share their modules, and one that disables code generation does so for the rest.
      return run(binary, ["test", "--isolate", "--timeout", String(testTimeoutMs), ...flags, ...paths], options);
    case "deno":
      return run(binary, ["test", "--allow-all", "--no-check", "--no-lock", ...flags, ...paths], options);
  }
}

/** The number of tests that the runtime reports. Fewer than one per file means that it skipped files. */
function countTests(tool: Runtime["tool"], output: string): number {
  const pattern = { node: /^# tests (\d+)$/m, bun: /^Ran (\d+) tests? across/m, deno: /^\w+ \| (\d+) passed/m }[tool];
  return Number(pattern.exec(output)?.[1] ?? 0);
}
