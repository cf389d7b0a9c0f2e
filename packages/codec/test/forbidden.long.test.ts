/** The same tests in programs that lock themselves down. */
import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { test } from "node:test";
import { fileURLToPath } from "node:url";

const skip = ("Bun" in globalThis || "Deno" in globalThis) && "the flags are Node's";
/** Stands for policies without `eval`. */
const noCode = "--disallow-code-generation-from-strings";
const frozenFlag = "--import=data:text/javascript,Object.freeze(Object.prototype)";

test("the tests of values, errors and versions pass where no text may become code", { skip }, () => {
  pass([noCode], ["round-trip", "vectors", "errors", "evolution", "any", "cbor-vectors"], 500);
});

test("the tests of values and versions pass where Object.prototype is frozen, too", { skip }, () => {
  pass([noCode, frozenFlag], ["round-trip", "evolution"], 400);
});

/** Runs the tests of these files with flags of Node, of which one is {@link noCode}. */
function pass(flags: readonly string[], files: readonly string[], least: number): void {
  const paths = files.map((name) => fileURLToPath(new URL(`./${name}.test.ts`, import.meta.url)));
  // Without what tells a test of a test runner that it is one.
  const { NODE_TEST_CONTEXT: _, ...env } = process.env;
  const { stdout, status } = spawnSync(
    process.execPath,
    [
      "--conditions=pipit-source",
      "--import",
      "tsx",
      ...flags,
      "--test",
      "--test-concurrency=1",
      "--test-reporter=tap",
      ...paths,
    ],
    { encoding: "utf8", env },
  );
  const failed = stdout.split("\n").filter((line) => /^\s*not ok/.test(line));
  assert.deepEqual([failed, status], [[], 0]);
  assert.match(stdout, /# SKIP no text may become code here/, "the flag reached the tests");
  const passed = Number(/^# pass (\d+)$/m.exec(stdout)?.[1]);
  assert.ok(passed > least, `${passed} tests ran`);
}
