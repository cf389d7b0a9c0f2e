// The manual's mock of a service, as printed.
import assert from "node:assert/strict";
import { test } from "node:test";
import { importCode } from "../../tooling/import-code.ts";
import { codeBlock } from "../../tooling/manual.ts";
import type { Untyped } from "./support.ts";

test("a handler under test calls a partial fake as the faked user", async () => {
  const program = codeBlock("docs/testing.md", "const Stock");
  const lines: string[] = [];
  const console = { log: (line: string) => lines.push(`// ${line}\n`) };
  const { stock } = await importCode<Untyped>(program, { given: { console }, exports: ["stock"] });
  assert.ok(lines.length === 1 && program.endsWith(lines.join("")), lines.join(""));
  await assert.rejects(stock.reserve("tea"), { code: "unimplemented" });
});
