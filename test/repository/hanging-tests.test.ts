// The runner names a test that hangs.
import assert from "node:assert/strict";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { describe, test, type TestContext } from "node:test";
import { HangMonitor, type SilenceLimits } from "../../scripts/support/hang-monitor.ts";
import { run, type RunResult } from "../../tooling/run.ts";
import { captureWarnings } from "../../tooling/warnings.ts";

const prelude = `
  import { existsSync } from "node:fs";
  import { before, beforeEach, describe, test } from "node:test";
  const forever = () => new Promise(() => setInterval(() => {}, 1000));
  process.on("SIGTERM", () => {});
`;

/** Runs the sources as the test files 0.test.mjs, 1.test.mjs and so on, which share a process. */
async function runFiles(
  t: TestContext,
  sources: readonly string[],
  silence: SilenceLimits,
  onLine: (line: string, folder: string) => void = () => undefined,
): Promise<RunResult> {
  const folder = mkdtempSync(join(tmpdir(), "pipit-runner-"));
  t.after(() => rmSync(folder, { recursive: true }));
  const files = sources.map((source, index) => {
    const path = join(folder, `${index}.test.mjs`);
    writeFileSync(path, prelude + source);
    return path;
  });
  const runner = new URL("../../scripts/support/run-tests.ts", import.meta.url).href;
  const main = join(folder, "main.mjs");
  const args = JSON.stringify([files, { repeat: 1, silence }]);
  writeFileSync(main, `process.exitCode = (await (await import("${runner}")).runTests(...${args})) ? 0 : 1;`);
  return await run("node", ["--import", "tsx", main], { onLine: (line) => onLine(line, folder) });
}

/** Asserts that the run fails with this output. On a busy machine a short limit expires too early, so it then grows. */
async function assertHangs(t: TestContext, sources: readonly string[], ...expected: RegExp[]): Promise<void> {
  let output = "";
  for (const killAfterMs of [2000, 8000, 32_000]) {
    const result = await runFiles(t, sources, { warnAfterMs: killAfterMs / 2, killAfterMs });
    output = result.output;
    assert.ok(!result.ok, output);
    if (expected.every((pattern) => pattern.test(output))) return;
  }
  for (const pattern of expected) assert.match(output, pattern);
}

describe("a hang", { concurrency: 2 }, () => {
  test("in a test that awaits forever is named, and the other files of its process still run", (t) =>
    assertHangs(
      t,
      ['test("ends", () => {}); test("waits", forever);', 'test("later", () => {});'],
      /^No progress for \d+ s in "waits" \(.*0\.test\.mjs, or another file of its process\)$/m,
      /^failed: .*0\.test\.mjs\n {2}No progress for \d+ s in "waits"$/m,
      /^ok .*1\.test\.mjs: 1 test,/m,
    ));

  test("in a suite's hook is named by the suite", (t) =>
    assertHangs(
      t,
      ['describe("suite", () => { before(forever); test("a", () => {}); });'],
      /^failed: .*0\.test\.mjs\n {2}No progress for \d+ s in "suite"$/m,
    ));

  test("in a test's hook is named by the test", (t) =>
    assertHangs(
      t,
      ['describe("suite", () => { beforeEach(forever); test("a", () => {}); });'],
      /^failed: .*0\.test\.mjs\n {2}No progress for \d+ s in "suite" > "a"$/m,
    ));

  test("of a process that never exits is named by its file", (t) =>
    assertHangs(
      t,
      ['test("leaks a timer", () => void forever());'],
      /^failed: .*0\.test\.mjs\n {2}No progress for \d+ s after a test: an open handle/m,
    ));

  test("in a loop that blocks the event loop is named by its file", (t) =>
    assertHangs(
      t,
      ['test("spins", () => { for (const end = Date.now() + 60_000; Date.now() < end; ); });'],
      /^failed: .*0\.test\.mjs\n {2}No progress/m,
    ));
});

test("a slow test is named, and still passes", async (t) => {
  const slow = `test("slow", async () => {
    while (!existsSync(new URL("named", import.meta.url))) await new Promise((resolve) => setTimeout(resolve, 20));
  });`;
  const { ok, output } = await runFiles(t, [slow], { warnAfterMs: 50, killAfterMs: 150_000 }, (line, folder) => {
    if (line.startsWith('No progress for 0.05 s in "slow" ')) writeFileSync(join(folder, "named"), "");
  });
  assert.ok(ok, output);
});

test("a run that was suspended for longer than the limit gets time to continue", async (t) => {
  await using _warnings = await captureWarnings(/MockTimers/);
  t.mock.timers.enable({ apis: ["setTimeout"] });
  using monitor = new HangMonitor({ warnAfterMs: 1000, killAfterMs: 3000 }, () => undefined);
  monitor.onTestStart({ name: "healthy", nesting: 0 });
  t.mock.timers.tick(60_000);
  assert.equal(monitor.failure, undefined);
  t.mock.timers.tick(2000);
  assert.equal(monitor.failure, 'No progress for 3 s in "healthy"');
});
