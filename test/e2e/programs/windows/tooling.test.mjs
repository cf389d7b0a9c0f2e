import assert from "node:assert/strict";
import { readFileSync, writeFileSync } from "node:fs";
import { test } from "node:test";
import { run } from "./tooling/run.ts";

test("the repository's scripts start a .cmd program with its arguments intact", async () => {
  writeFileSync("print.mjs", "console.log(JSON.stringify(process.argv.slice(2)));");
  writeFileSync(
    "node_modules/.bin/tool.cmd",
    `@"${process.execPath}" print.mjs %* <package.json >printed 2>errors\r\n`,
  );
  const args = ["run", "--filter=./packages/codec", "D:\\My Projects\\", "R&D"];
  const { ok, output } = await run("tool", args);
  assert.ok(ok, output);
  assert.deepEqual(JSON.parse(readFileSync("printed", "utf8")), args);
});
