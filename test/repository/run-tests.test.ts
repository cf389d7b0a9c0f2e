// What `npm test` prints, and the options that it gives to test processes, such as this one.
import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test, type TestContext } from "node:test";
import { Worker } from "node:worker_threads";
// oxlint-disable-next-line no-restricted-imports -- the counter that the runner sets is not exported
import { programs } from "../../packages/codec/src/support/compile-counter.ts";
import { briefLine, summaryOf } from "../../scripts/support/test-summary.ts";

test("a test can start a worker thread, which inherits the options of its process", async () => {
  const source = 'import { parentPort } from "node:worker_threads"; parentPort.postMessage("started");';
  const worker = new Worker(new URL(`data:text/javascript,${encodeURIComponent(source)}`));
  assert.deepEqual(await once(worker, "message"), ["started"]);
});

/** Returns what the runner prints for two test files that share a process. */
function outputFor(t: TestContext, a: string, b: string): string {
  const folder = mkdtempSync(join(tmpdir(), "pipit-runner-"));
  t.after(() => rmSync(folder, { recursive: true }));
  const write = (name: string, text: string): string => {
    writeFileSync(join(folder, name), text);
    return join(folder, name);
  };
  const imports = 'import { describe, test } from "node:test";';
  const files = [write("a.test.mjs", imports + a), write("b.test.mjs", imports + b)];
  const runner = JSON.stringify(new URL("../../scripts/support/run-tests.ts", import.meta.url).href);
  const main = write("main.mjs", `await (await import(${runner})).runTests(${JSON.stringify(files)}, { repeat: 1 });`);
  const env = { ...process.env, NODE_TEST_CONTEXT: undefined };
  return spawnSync(process.execPath, ["--import", "tsx", main], { env, encoding: "utf8" }).stdout;
}

test("a file that cannot be imported shows its error and its command, and the later files still run", (t) => {
  const stdout = outputFor(t, 'import "./missing.mjs";', 'test("passes", () => {});');
  assert.match(stdout, /^failed: .*a\.test\.mjs\n.*Cannot find module .*missing\.mjs/m);
  assert.match(stdout, /To repeat it: npm test -- .*a\.test\.mjs$/m);
  assert.match(stdout, /^ok .*b\.test\.mjs: 1 test,/m);
  assert.match(stdout, /^FAILED, [^]*^# pass 1\n# fail 1$/m);
});

test("a crash of a shared process fails the run, even if each file passes alone", (t) => {
  const stdout = outputFor(
    t,
    'test("a", () => { globalThis.leak = true; });',
    'test("b", () => { if (globalThis.leak) process.exit(1); });',
  );
  assert.match(stdout, /To repeat it: npm test -- .*a\.test\.mjs .*b\.test\.mjs$/m);
  assert.match(stdout, /^FAILED, /m);
});

test("a suite's own error is shown, and an exit with code 0 fails its file", (t) => {
  const stdout = outputFor(
    t,
    'describe("a", () => { throw new Error("No fixture"); });',
    'test("passes", () => {}); test("exits", () => new Promise(() => setTimeout(() => setImmediate(process.exit, 0), 50)));',
  );
  assert.match(stdout, /^ {2}Error: No fixture$/m);
  assert.match(stdout, /^failed: .*b\.test\.mjs\n.*exited before the end of "exits"/m);
});

test("a whole run prints each workspace's result and its unexpected output, and adds up the rest", () => {
  const lines = [
    "• Running test in 2 packages",
    "@pipit/core:test: cache miss, executing 0123",
    "@pipit/core:test: > @pipit/core@1.8.0 test",
    "@pipit/core:test: ",
    "@pipit/core:test: ok     1/1 a.test.ts: 2 tests, 1 ms",
    "@pipit/core:test: SKIPPED 1 of a.test.ts: needs Chromium",
    "@pipit/core:test: passed, 2 tests in 1 s",
    "@pipit/core:test: # pass 2",
    "//:test:scripts: SyntaxError: Unexpected token",
    "//:test:scripts: SKIPPED 2 of b.test.ts: needs Chromium",
    "//:test:scripts: # pass 3",
  ];
  assert.deepEqual(
    lines.flatMap((line) => briefLine(line) ?? []),
    ["@pipit/core: passed, 2 tests in 1 s", "repository: SyntaxError: Unexpected token"],
  );
  assert.deepEqual(summaryOf(lines.join("\n")), {
    notes: ["Skipped 3 tests: needs Chromium"],
    totals: new Map([["pass", 5]]),
  });
});

test("a test process compiles each codec early, however many it has", () => {
  assert.equal(programs.count, Number.NEGATIVE_INFINITY);
});
