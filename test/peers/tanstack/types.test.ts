import assert from "node:assert/strict";
import { copyFileSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test } from "node:test";
import { root } from "../../../tooling/repository.ts";
import { run } from "../../../tooling/run.ts";

test("TanStack Query's hooks infer requests, replies and errors from the options", async (t) => {
  const folder = mkdtempSync(join(tmpdir(), "pipit-tanstack-"));
  t.after(() => rmSync(folder, { recursive: true, force: true }));
  symlinkSync(join(root, "node_modules"), join(folder, "node_modules"));
  copyFileSync(new URL("shop.ts", import.meta.url), join(folder, "shop.ts"));
  copyFileSync(new URL("usage.ts.txt", import.meta.url), join(folder, "usage.ts"));
  const declarations = join(
    process.env["TANSTACK"] as string,
    "node_modules/@tanstack/react-query/build/modern/index.d.ts",
  );
  const compilerOptions = { paths: { "@tanstack/react-query": [declarations] } };
  const config = { extends: join(root, "tsconfig.json"), compilerOptions, include: ["*.ts"] };
  writeFileSync(join(folder, "tsconfig.json"), JSON.stringify(config));
  writeFileSync(join(folder, "package.json"), '{ "type": "module" }');
  const { ok, output } = await run(join(root, "node_modules/.bin/tsc"), ["-p", folder]);
  assert.ok(ok, output);
});
