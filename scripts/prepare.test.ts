import assert from "node:assert/strict";
import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { linkPackages, temporaryFolder, writeFiles } from "./support/consumer.ts";
import { root } from "../tooling/repository.ts";
import { run } from "../tooling/run.ts";

/** Runs the `prepare` script as npm does for a dependency in the folder `name`. Returns whether it stripped files. */
async function strips(name: string): Promise<boolean> {
  const cwd = join(temporaryFolder(), name);
  writeFiles(cwd, {
    "package.json": { scripts: { build: "exit 0" } },
    "scripts/prepare.mjs": readFileSync(join(root, "scripts/prepare.mjs"), "utf8"),
    "scripts/strip-commonjs.ts": 'require("node:fs").writeFileSync("stripped", "");',
  });
  linkPackages(cwd, ["tsx"]);
  const { ok, output } = await run("node", ["scripts/prepare.mjs"], { cwd, env: { npm_package_resolved: cwd } });
  assert.ok(ok, output);
  return existsSync(join(cwd, "stripped"));
}

test("installing from a folder leaves the CommonJS builds of that checkout", async () => {
  assert.equal(await strips("pipit"), false);
});

test("installing from git strips the CommonJS builds in npm's temporary clone", async () => {
  assert.equal(await strips("git-cloneAb12Cd"), true);
});
