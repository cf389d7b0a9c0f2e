// Generating a module again neither gives an exported name another meaning, nor destroys a handwritten file.
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import { modulesFolder } from "../../peers/modules-folder.ts";
import { writeIn } from "../project.ts";
import { pipit } from "./generated.ts";

const folder = modulesFolder();

/** The exported constants of the module for these files, which are all inputs unless they are in `lib/`. */
async function exportsOf(files: Readonly<Record<string, string>>): Promise<string[]> {
  const paths = Object.entries(files).map(([name, text]) => [name, writeIn(folder, name, text)] as const);
  const inputs = paths.flatMap(([name, path]) => (name.startsWith("lib/") ? [] : path));
  const { code, out, errors } = await pipit("generate", ...inputs);
  assert.deepEqual({ code, errors }, { code: 0, errors: "" });
  return (out.match(/(?<=^export const )(?!idl\b)\w+/gm) ?? []).sort();
}

const users = (name: string): string =>
  `syntax = "proto3"; package ${name}; message Id {} service Users { rpc Delete(Id) returns (Id); }`;

test("no Protobuf service or type gets a name that several want", async () => {
  assert.deepEqual(await exportsOf({ "shop.proto": users("shop") }), ["Id", "Users"]);
  const both = await exportsOf({ "shop.proto": users("shop"), "admin.proto": users("admin") });
  assert.deepEqual(both, ["AdminId", "AdminUsers", "ShopId", "ShopUsers"]);
  const versions = await exportsOf({ "shop.proto": users("shop.v1"), "admin.proto": users("admin.v1") });
  assert.deepEqual(versions, ["AdminV1Id", "AdminV1Users", "ShopV1Id", "ShopV1Users"]);
  const nested = await exportsOf({
    "shop.proto": "package shop; message Order { message Line {} } message OrderLine {}",
  });
  assert.deepEqual(nested, ["Order", "Shop_OrderLine", "Shop_Order_Line"]);
});

test("an imported Protobuf type competes for its name only if the module has it", async () => {
  const shop = (fields: string) => ({
    "lib/base.proto": "package base; message Status {}",
    "shop.proto": `package shop; import "lib/base.proto"; import "google/protobuf/struct.proto";
      message Status { ${fields} } message Value { optional google.protobuf.Value json = 1; } enum NullValue { A = 0; }`,
  });
  assert.deepEqual(await exportsOf(shop("")), ["NullValue", "Status", "Value"]);
  const used = await exportsOf(shop("optional base.Status cause = 1;"));
  assert.deepEqual(used, ["BaseStatus", "NullValue", "ShopStatus", "Value"]);
});

test("no Thrift type, typedef or constant gets a name that several want", async () => {
  const text = "struct Line {} typedef i64 Id const i32 LIMIT = 1";
  assert.deepEqual(await exportsOf({ "shop.thrift": text }), ["Id", "LIMIT", "Line"]);
  const both = await exportsOf({
    "shop.thrift": `include "lib/base.thrift" ${text}`,
    "lib/base.thrift": "struct Line {} typedef i32 Id const i32 LIMIT = 2",
  });
  assert.deepEqual(both, ["BaseId", "BaseLine", "ShopId", "ShopLine", "base_LIMIT", "shop_LIMIT"]);
  const alias = {
    "shop.thrift": 'include "lib/base.thrift" typedef base.Line Line',
    "lib/base.thrift": "struct Line {}",
  };
  assert.deepEqual(await exportsOf(alias), ["Line", "ShopLine"]);
});

test("a Thrift typedef or constant that several files declare alike keeps its name", async () => {
  const text = "typedef i64 Id const i32 LIMIT = 1";
  const both = await exportsOf({ "shop.thrift": `include "lib/base.thrift" ${text}`, "lib/base.thrift": text });
  assert.deepEqual(both, ["BaseId", "Id", "LIMIT", "base_LIMIT"]);
});

test("declarations in Thrift files of one name are named after their folders, in any order", async () => {
  for (const folders of ["ab", "ba", "cab"]) {
    const paths = Array.from(folders, (name) => {
      const text = `struct Line { 1: i32 ${name} } const string OWNER = "${name}"`;
      writeIn(folder, `${name}/shared.thrift`, text);
      return `include "${name}/shared.thrift"`;
    });
    const { out } = await pipit("generate", writeIn(folder, "all.thrift", paths.join(" ")));
    assert.match(out, /const A_shared_Line = message\(\{\s*a: /);
    assert.match(out, /const B_shared_OWNER = "b"/);
  }
});

test("--out replaces only a generated or empty file", async () => {
  const proto = writeIn(folder, "api.proto", users("shop"));
  const { out: module } = await pipit("generate", proto);
  const { out: imported } = await pipit("import", proto);
  for (const text of ["export const rules = [];\n", imported]) {
    const path = writeIn(folder, "api.ts", text);
    const { code, errors } = await pipit("generate", proto, "--out", path);
    assert.match(errors, /api\.ts was not written by pipit generate/);
    assert.deepEqual([code, readFileSync(path, "utf8")], [1, text]);
  }
  for (const text of ["", `\uFEFF${module}`, `/* License */\r\n${module}`, `<<<<<<< HEAD\n${module}`]) {
    const path = writeIn(folder, "api.ts", text);
    assert.equal((await pipit("generate", proto, "--out", path)).code, 0);
    assert.equal(readFileSync(path, "utf8"), `${module}\n`);
  }
});
