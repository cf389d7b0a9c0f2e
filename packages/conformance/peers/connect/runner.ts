// Runs Connect's conformance runner (https://github.com/connectrpc/conformance) against the programs in `programs/`.
import assert from "node:assert/strict";
import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { TestContext } from "node:test";
import { fileURLToPath, pathToFileURL } from "node:url";
import { root } from "../../../../tooling/repository.ts";
import { run } from "../../../../tooling/run.ts";
import { bundled } from "../../test/support/bundle.ts";

type Mode = "server" | "client";

/** The protocols that a run covers. */
export interface Configuration {
  /** The runner's YAML file, which selects the cases. */
  readonly features: URL;
  /** A module that exports `createTransport`, a `TransportFactory`. */
  readonly transport: URL;
  readonly knownDifference?: KnownDifference;
}

/** Cases in which Pipit differs from the suite on purpose. Such a case still fails if it differs in any other way. */
export interface KnownDifference {
  /** Matches the names of the cases. */
  readonly cases: RegExp;
  /** Matches all that the runner reports for one of the cases. */
  readonly reason: RegExp;
}

interface Failure {
  readonly name: string;
  readonly reason: string;
}

/** Cases that run at the same time. */
const parallelCases = 4;

/**
 * How often a failed case runs again, alone. Some cases measure real time, so a busy machine can fail them: "Deadline
 * Propagation" allows 500 ms until the handler starts, and "Timeouts" and "Client Cancellation" race against 200 ms.
 */
const reruns = 4;

/**
 * Runs the suite against Pipit's server or client, and returns the number of cases that pass.
 *
 * @throws AssertionError if a case fails every time, unless it is a known difference
 */
export async function runSuite(t: TestContext, mode: Mode, configuration: Configuration): Promise<number> {
  const folder = mkdtempSync(join(tmpdir(), "pipit-connect-"));
  t.after(() => rmSync(folder, { recursive: true }));
  await using program = await bundled(await writeProgram(folder, mode, configuration));
  const runCases = async (parallel: number, names: readonly string[]): Promise<string> => {
    const args = ["--mode", mode, "--conf", fileURLToPath(configuration.features), "--max-servers", "1"];
    if (mode === "server") args.push("--parallel", String(parallel));
    args.push(...names.flatMap((name) => ["--run", name]), "--", process.execPath, program.path);
    // Fewer garbage collections save the runner CPU time.
    const env = { PARALLEL_CASES: String(parallel), GOGC: "800" };
    return (await run(process.env["CONNECT_RUNNER"] as string, args, { env })).output;
  };
  const { knownDifference } = configuration;
  const isKnown = ({ name, reason }: Failure): boolean =>
    knownDifference !== undefined && knownDifference.cases.test(name) && knownDifference.reason.test(reason);
  let passed = 0;
  let failed: readonly string[] = [];
  let output = "";
  for (let i = 0; i <= reruns; i++) {
    // The report names each failed case, and says why it failed. `npm test` would hide a diagnostic.
    if (i > 0) console.log(`RERUN ${i} of "${t.name}", after this report:\n${output.trim()}`);
    output = await runCases(failed.length === 0 ? parallelCases : 1, failed);
    const report = parseReport(output);
    if (report === undefined) continue;
    if (failed.length > 0) assert.equal(report.total, failed.length, output);
    passed += report.total - report.failures.length;
    failed = report.failures.filter((failure) => !isKnown(failure)).map(({ name }) => name);
    if (failed.length === 0) return passed;
  }
  return assert.fail(output);
}

/** Reads the runner's report. Returns undefined if the runner gave up on cases, as after one of its own timeouts. */
function parseReport(output: string): { readonly total: number; readonly failures: readonly Failure[] } | undefined {
  const [, total, passed] = /^Total cases: (\d+)\n(\d+) passed/m.exec(output) ?? [];
  const failures = Array.from(output.matchAll(/^FAILED: (.+):$((?:\n\t.*)*)/gm), ([, name, reason]) => ({
    name: name as string,
    reason: (reason as string).trim(),
  }));
  const isComplete = Number(passed) + failures.length === Number(total) && !output.includes("could not be run");
  return isComplete ? { total: Number(total), failures } : undefined;
}

/** Writes the contracts of the suite's `.proto` files, and a main module that passes them to the program under test. */
async function writeProgram(folder: string, mode: Mode, { transport }: Configuration): Promise<URL> {
  mkdirSync(join(folder, "node_modules"));
  symlinkSync(join(root, "packages/pipit"), join(folder, "node_modules/pipit"));
  await using pipit = await bundled(pathToFileURL(join(root, "packages/cli/src/bin.ts")));
  for (const name of ["service", `${mode}_compat`]) {
    const proto = join(process.env["CONNECT_PROTOS"] as string, "connectrpc/conformance/v1", `${name}.proto`);
    const { ok, output } = await run("node", [pipit.path, "generate", proto]);
    assert.ok(ok, output);
    writeFileSync(join(folder, `${name}.ts`), output);
  }
  const quoted = (url: URL): string => JSON.stringify(fileURLToPath(url));
  const main = `
    import * as messages from "./service.ts";
    import * as compat from "./${mode}_compat.ts";
    import { createTransport } from ${quoted(transport)};
    import { main } from ${quoted(new URL(`programs/${mode}.ts`, import.meta.url))};
    await main({ ...compat, ...messages }, createTransport);`;
  writeFileSync(join(folder, "main.ts"), main);
  return pathToFileURL(join(folder, "main.ts"));
}
