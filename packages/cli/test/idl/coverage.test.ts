// Which contracts and services `pipit export` and `pipit check` cover, and what they say about the others.
import assert from "node:assert/strict";
import { appendFileSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { modulesFolder } from "../../peers/modules-folder.ts";
import { pipit } from "../pipit.ts";
import { git, writeIn } from "../project.ts";

const folder = modulesFolder();
git(folder, "init");
const imports = `import { service, struct, unary } from "pipit";
  const contract = (name) => service(name, { get: unary(struct({}), struct({})) });`;
const moduleWith = (name: string, source: string): string => writeIn(folder, name, `${imports}\n${source}`);

function commit(file: string): void {
  git(folder, "add", file);
  git(folder, "commit", "--message", "deployed");
}

test("contracts are found in namespaces, plain objects and arrays, without running a getter", async () => {
  moduleWith("users.mjs", 'export const Users = contract("shop.Users");');
  const contract = moduleWith(
    "nested.mjs",
    `export * as users from "./users.mjs";
    export const Shop = contract("shop.Shop");
    export const all = { Shop, admin: { list: [contract("shop.Admin")] } };
    all.self = all;
    export const settings = { cors: { name: "cors", methods: ["GET"] }, get token() { throw new Error("Not set"); } };`,
  );
  const file = join(folder, "nested.json");
  assert.equal((await pipit(["export", contract, file])).code, 0);
  const { methods } = JSON.parse(readFileSync(file, "utf8")) as { methods: object };
  assert.deepEqual(Object.keys(methods), ["shop.Admin/get", "shop.Shop/get", "shop.Users/get"]);
});

for (const [extension, term, uncovered] of [
  ["proto", "package", "shop.Users"],
  ["thrift", "namespace", "Users"],
] as const) {
  test(`a service of a .${extension} without a contract fails the check, and a skipped contract is named`, async () => {
    const file = join(folder, `shop.${extension}`);
    const withSecond = (name: string): string =>
      moduleWith(`${name}.mjs`, `export const A = contract("shop.Shop"), B = contract("${name}");`);
    await pipit(["export", withSecond("shop.Users"), file]);
    commit(file);
    const moved = withSecond("other.Accounts");
    const skipped = `other.Accounts: was skipped, because the file's ${term} is "shop"`;
    assert.equal((await pipit(["export", moved, file])).out, `${skipped}\n${file} is up to date`);

    const check = ["check", moved, file, "--against", "HEAD"];
    const failed = await pipit(check);
    assert.equal(failed.code, 1);
    for (const part of [`${uncovered}: no exported contract`, `--accept always:${uncovered}"`, skipped]) {
      assert.ok(failed.out.includes(part), failed.out);
    }
    const ofThirdParty = await pipit(["check", moved, file]);
    assert.equal(ofThirdParty.code, 0);
    assert.ok(ofThirdParty.out.includes(`Not verified: ${uncovered}: no exported contract`), ofThirdParty.out);

    await pipit(["export", moved, file, "--accept", `always:${uncovered}`]);
    commit(file);
    assert.equal((await pipit(check)).code, 0);
  });
}

test("the contract of a Thrift service covers the service that it extends", async () => {
  const file = writeIn(folder, "base.thrift", "service Base { void get() } service Shop extends Base {}");
  commit(file);
  const contract = moduleWith("base.mjs", 'export const Shop = contract("Shop");');
  const { code, out } = await pipit(["check", contract, file, "--against", "HEAD"]);
  assert.equal(code, 0, out);
});

test("a hand-written file that cannot be exported accepts findings by the comments that the check prints", async () => {
  const services = "service Shop { string get(1: string id) } service Other { void ping() }";
  const file = writeIn(folder, "own.thrift", `${services} enum Size { S = 1 } // Pipit: accepted Size.S (1)\n`);
  commit(file);
  writeFileSync(file, readFileSync(file, "utf8").replace("S = 1", "SMALL = 1"));
  const contract = moduleWith(
    "own.mjs",
    `import * as z from "${import.meta.resolve("zod")}";
    export const Shop = service("Shop", { get: unary(z.object({ id: z.string() }), z.string()) });`,
  );
  const check = ["check", contract, file, "--against", "HEAD"];
  const failed = await pipit(check);
  const comments = failed.out.split("\n").filter((line) => line.startsWith("//"));
  assert.deepEqual(comments, ["// Pipit: accepted Size.S (2)", "// Pipit: accepted always:Other (1)"]);
  appendFileSync(file, comments.join("\n"));
  assert.equal((await pipit(check)).code, 0);
});
