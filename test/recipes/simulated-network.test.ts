import assert from "node:assert/strict";
import { test } from "node:test";
import { importCode } from "../../tooling/import-code.ts";
import { codeBlock } from "../../tooling/manual.ts";

test("the README's call over a simulated network takes the time that its comment says", async () => {
  const code = codeBlock("packages/simulation/README.md", "createServer");
  const lines: string[] = [];
  const log = (...parts: string[]): number => lines.push(parts.join(" "));
  await importCode(code, { given: { console: { log } } });
  assert.deepEqual(lines, [/^\/\/ (hello .*)$/m.exec(code)?.[1]]);
});
