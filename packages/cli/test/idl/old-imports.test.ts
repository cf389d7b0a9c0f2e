// How `pipit check --against` finds the files that the old revision imports.
import assert from "node:assert/strict";
import { renameSync, rmSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { modulesFolder } from "../../peers/modules-folder.ts";
import { pipit } from "../pipit.ts";
import { git, writeIn } from "../project.ts";

const root = modulesFolder();
const contract = writeIn(
  root,
  "bank.mjs",
  `import { i32, service, struct, unary } from "pipit";
  export const Bank = service("Bank", { pay: unary(struct({ cents: i32 }), struct({ cents: i32 })) });`,
);
const money = (number = 1): string => `syntax = "proto3"; message Money { int32 cents = ${number}; }`;
const api = (path: string): string =>
  `syntax = "proto3"; import "${path}"; service Bank { rpc Pay(Money) returns (Money); }`;

/** Commits some files to a new repository, and returns its folder. */
function repository(name: string, files: Readonly<Record<string, string>>): string {
  const folder = join(root, name);
  for (const [path, text] of Object.entries(files)) writeIn(folder, path, text);
  git(folder, "init");
  git(folder, "add", ".");
  git(folder, "commit", "-m", "first");
  return folder;
}

const check = (folder: string, ...flags: string[]) =>
  pipit(["check", contract, join(folder, "api.proto"), "--against", "HEAD", ...flags]);

test("an import that is ignored, in another repository or in none is read as it is now", async () => {
  const files = { "api.proto": api("money.proto"), ".gitignore": "vendor/", "vendor/money.proto": money() };
  const folder = repository("unversioned", files);
  repository("unversioned/nested", { "money.proto": money() });
  writeIn(root, "outside/money.proto", money());
  for (const imports of ["vendor", "nested", "../outside"]) {
    const { code, errors } = await check(folder, "-I", join(folder, imports));
    assert.equal(code, 0, errors);
  }
});

test("an import whose folder has moved is read from the revision", async () => {
  const folder = repository("moved", { "api.proto": api("old/v1/money.proto"), "old/v1/money.proto": money() });
  renameSync(join(folder, "old"), join(folder, "new"));
  writeIn(folder, "api.proto", api("new/v1/money.proto"));
  assert.equal((await check(folder)).code, 0);
  writeIn(folder, "new/v1/money.proto", money(2));
  assert.match((await check(folder)).out, /Money\.cents = 1: its number is now 2/);
});

test("today's file never stands in for an import that is new, or that git cannot list", async () => {
  const folder = repository("partial", { "api.proto": api("types/money.proto"), "types/money.proto": money() });
  writeIn(folder, "added/types/money.proto", money());
  // A partial clone may lack the tree of a folder.
  const tree = git(folder, "rev-parse", "HEAD:types");
  rmSync(join(folder, ".git/objects", tree.slice(0, 2), tree.slice(2)), { force: true });
  assert.match((await check(folder, "-I", join(folder, "added"))).errors, /"types\/money.proto" was not found/);
});

test("an ignored import does not hide the version that the revision has in another folder", async () => {
  const files = { "api.proto": api("money.proto"), ".gitignore": "vendor/", "money.proto": money() };
  const folder = repository("vendored", files);
  rmSync(join(folder, "money.proto"));
  writeIn(folder, "vendor/money.proto", money(2));
  assert.match((await check(folder, "-I", join(folder, "vendor"))).out, /Money\.cents = 1: its number is now 2/);
});

test("an import in a submodule is read from the commit that the revision records", async () => {
  const types = repository("parent/types", { "v1/money.proto": money() });
  const folder = repository("parent", { "api.proto": api("types/v1/money.proto") });
  const recorded = git(types, "rev-parse", "HEAD");
  assert.equal((await check(folder)).code, 0);
  writeIn(types, "v1/money.proto", money(2));
  git(types, "commit", "-am", "renumber");
  assert.match((await check(folder)).out, /Money\.cents = 1: its number is now 2/);
  // A shallow clone of the submodule lacks the commit.
  rmSync(join(types, ".git/objects", recorded.slice(0, 2), recorded.slice(2)), { force: true });
  assert.match((await check(folder)).errors, new RegExp(`submodule .*types lacks .*git fetch origin ${recorded}`));
});
