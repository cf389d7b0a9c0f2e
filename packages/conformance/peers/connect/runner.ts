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
}

/** Cases that run at the same time. */
const parallelCases = 4;

/**
 * How often a failed case runs again, alone. Some cases measure real time, so a busy machine can fail them: "Deadline
 * Propagation" allows 500 ms until the handler starts, and "Timeouts" and "Client Cancellation" race against 200 ms.
 */
const reruns = 4;

/**
 * Runs the suite against Pipit's server or client, and returns the number of cases.
 *
 * @throws AssertionError if a case fails every time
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
  let total: number | undefined;
  let failed: readonly string[] = [];
  let output = "";
  for (let i = 0; i <= reruns; i++) {
    // The report names each failed case, and says why it failed. `npm test` would hide a diagnostic.
    if (i > 0) console.log(`RERUN ${i} of "${t.name}", after this report:\n${output.trim()}`);
    output = await runCases(total === undefined ? parallelCases : 1, failed);
    const report = parseReport(output);
    if (report === undefined) continue;
    if (total !== undefined) assert.equal(report.total, failed.length, output);
    total ??= report.total;
    failed = report.failed;
    if (failed.length === 0) return total;
  }
  return assert.fail(output);
}

/** Reads the runner's report. Returns undefined if the runner gave up on cases, as after one of its own timeouts. */
function parseReport(output: string): { readonly total: number; readonly failed: readonly string[] } | undefined {
  const [, total, passed] = /^Total cases: (\d+)\n(\d+) passed/m.exec(output) ?? [];
  const failed = Array.from(output.matchAll(/^FAILED: (.+):$/gm), ([, name]) => name as string);
  const isComplete = Number(passed) + failed.length === Number(total) && !output.includes("could not be run");
  return isComplete ? { total: Number(total), failed } : undefined;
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
