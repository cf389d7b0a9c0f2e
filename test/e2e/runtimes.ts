// `node --import tsx test/e2e/runtimes.ts [--only node24,bun] [--quick]` runs the tests from sources on other runtimes: those of every package on each
// Node version, and on Bun and Deno those of the packages that support them. `--quick` tests every package only on the newest
// Node, and leaves out most long tests, whose results are the same everywhere. The runtimes are npm packages, installed once per
// machine in a temporary folder.
import { join } from "node:path";
import { parseArgs } from "node:util";
import { inParallel } from "../../scripts/support/in-parallel.ts";
import { root } from "../../tooling/repository.ts";
import { type RunResult, run } from "../../tooling/run.ts";
import { testFiles } from "../../scripts/support/test-files.ts";
import { installedTool } from "../../tooling/tools.ts";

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
const purePackages = ["packages/codec/", "packages/balancer/", "packages/idl/", "packages/protobuf/"];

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

/** What `--quick` tests on Bun and Deno. */
const quickPaths = [...purePackages, laws, wholeStack, "packages/registry/test/gossip/trace"];

/** What `--quick` tests on the Node versions between the oldest, which runs all tests, and the newest. */
const betweenPaths = [
  laws,
  wholeStack,
  "packages/registry/test/gossip/trace",
  "test/integration/client/outliving-calls",
  "test/integration/client-and-server/without-context-frames",
];

/** Long tests that `--quick` keeps, because their results depend on the runtime. */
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

process.chdir(root);
const { values } = parseArgs({ options: { only: { type: "string" }, quick: { type: "boolean", default: false } } });
const only = values.only?.split(",");
const unknown = only?.find((name) => !runtimes.some((runtime) => runtime.name === name));
if (unknown !== undefined) {
  console.error(`No runtime is called "${unknown}": there are ${runtimes.map(({ name }) => name).join(", ")}`);
  process.exit(2);
}

const wanted = runtimes.filter(({ name }) => only?.includes(name) !== false);
await inParallel(wanted, runtimesAtOnce, testOn);

async function testOn(runtime: Runtime): Promise<void> {
  const isQuick = (path: string): boolean => !path.includes(".long.") || runtimeDependent.test(path);
  const files = values.quick ? testFiles(runtime.quickPaths, true).filter(isQuick) : testFiles(runtime.paths, true);
  const binary = join(await installedTool(runtime.tool, runtime.version), "../.bin", runtime.tool);
  const { ok, output, durationMs } = await testsOn(runtime, binary, files);
  const tests = countTests(runtime.tool, output);
  const passed = ok && tests >= files.length && files.length > 0;
  if (!passed) {
    console.log(`\n${output.trimEnd().replaceAll(/^/gm, "    ")}\n`);
    process.exitCode = 1;
  }
  const seconds = (durationMs / 1000).toFixed(1);
  console.log(`${passed ? "ok    " : "not ok"} ${runtime.name}: ${tests} tests in ${files.length} files, ${seconds} s`);
}

/** All three support node:test, but take the source condition in different ways. */
function testsOn({ tool }: Runtime, binary: string, files: readonly string[]): Promise<RunResult> {
  const options = { timeoutMs: values.quick ? quickTimeoutMs : runtimeTimeoutMs, env: { NO_COLOR: "1" } };
  const paths = files.map((path) => `./${path}`);
  const condition = "--conditions=pipit-source";
  // On Node, scripts/test.ts loads this file.
  const flags = [condition, "--preload=./scripts/support/compile-early.mjs"];
  switch (tool) {
    case "node":
      return run(binary, [condition, "--import", "tsx", "scripts/test.ts", ...files], options);
    case "bun":
      return run(binary, ["test", "--timeout", String(testTimeoutMs), ...flags, ...paths], options);
    case "deno":
      return run(binary, ["test", "--allow-all", "--no-check", "--no-lock", ...flags, ...paths], options);
  }
}

/** The number of tests that the runtime reports. Fewer than one per file means that it skipped files. */
function countTests(tool: Runtime["tool"], output: string): number {
  const pattern = { node: /^# tests (\d+)$/m, bun: /^Ran (\d+) tests? across/m, deno: /^\w+ \| (\d+) passed/m }[tool];
  return Number(pattern.exec(output)?.[1] ?? 0);
}
