import assert from "node:assert/strict";
import { test } from "node:test";
import { warningsOf } from "../../../tooling/warnings.ts";
import { printLine } from "./print-line.ts";

test("a line that cannot be written does not end the process", (t) => {
  const error = new Error("write EPIPE");
  const before = process.stderr.listeners("error");
  t.mock.method(process.stderr, "write", (_text: string, done: (error: Error) => void) => {
    done(error);
    return process.stderr.emit("error", error);
  });
  printLine("first");
  printLine("second");
  const added = process.stderr.listeners("error").filter((listener) => !before.includes(listener));
  for (const listener of added) process.stderr.off("error", listener as () => void);
  assert.equal(added.length, 1);
});

test("without stderr, a line becomes a warning", async (t) => {
  const warnings = await warningsOf(() => {
    const stderr = t.mock.getter(process, "stderr", () => undefined);
    printLine("lost");
    stderr.mock.restore();
  });
  assert.deepEqual(warnings, ["lost"]);
});
