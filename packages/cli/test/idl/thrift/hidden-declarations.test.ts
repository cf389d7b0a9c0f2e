// `pipit generate`, and the module that it writes, refuse declarations that would get other field ids than their own.
import assert from "node:assert/strict";
import { existsSync, mkdirSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { test } from "node:test";
import { type AnyCodec, i32, message, optional, struct } from "@pipit/codec";
import { service, unary } from "@pipit/core";
import { createServer } from "@pipit/server";
import { thrift, thriftCodec } from "@pipit/thrift";
import { modulesFolder } from "../../../peers/modules-folder.ts";
import { importModule } from "../../../src/contracts/import-module.ts";
import { type Generated, pipit } from "../generated.ts";

const folder = modulesFolder();

/** Generates a module in the folder `name`, from the files that are not in a subfolder. */
async function generate(name: string, files: Readonly<Record<string, string>>) {
  for (const [path, text] of Object.entries(files)) {
    mkdirSync(dirname(join(folder, name, path)), { recursive: true });
    writeFileSync(join(folder, name, path), text);
  }
  const inputs = Object.keys(files).flatMap((path) => (path.includes("/") ? [] : join(folder, name, path)));
  const out = join(folder, `${name}.ts`);
  return { ...(await pipit("generate", ...inputs, "--out", out)), out };
}

const app = 'include "old/shop.thrift" struct App {}';
const declarations = (fields: string): string => `struct Money { ${fields} } service Orders { void pay(${fields}) }`;

test("generate refuses an input's service and struct that an earlier input's include hides", async () => {
  const files = { "app.thrift": app, "shop.thrift": declarations("1: i32 cents") };
  const { code, errors, out } = await generate("hidden", { ...files, "old/shop.thrift": declarations("2: i32 cents") });
  assert.deepEqual([code, existsSync(out)], [1, false]);
  for (const name of ["service Orders", "struct Money"]) {
    assert.match(errors, new RegExp(`hidden/shop.thrift and the included .*old/shop.thrift declare the ${name} `));
  }
});

test("a module that embeds such files refuses its hidden service and struct", async () => {
  const files = {
    "app.thrift": 'include "2/shop.thrift"',
    "shop.thrift": declarations("1: i32 cents"),
    "2/shop.thrift": declarations("2: i32 cents"),
  };
  const idl = { format: "thrift", files };
  const moneyOf = (name: string) => message({ cents: optional(i32) }, { idl: [idl, name] });
  const refusal = /Values that Pipit has stored have the ids of 2\/shop\.thrift/;
  assert.throws(() => thriftCodec(moneyOf("shop.Money")), refusal);
  assert.equal(thriftCodec(moneyOf("2/shop.Money")).encode({ cents: 5 })[2], 2);
  const Orders = service("Orders", { pay: unary(message({ cents: optional(i32) }), struct({})) }, { idl });
  await using server = createServer().handle(Orders, { pay: () => ({}) });
  await assert.rejects(server.listen({ transport: thrift() }), refusal);
});

test("an included declaration that changes no field id is accepted", async () => {
  const shop = declarations("1: i32 cents");
  const other = declarations("2: i32 cents");
  for (const [name, files] of Object.entries({
    equal: { "app.thrift": app, "shop.thrift": shop, "old/shop.thrift": shop },
    larger: { "app.thrift": app, "shop.thrift": shop, "old/shop.thrift": declarations("1: i32 cents, 2: string note") },
    later: { "shop.thrift": shop, "tools.thrift": app, "old/shop.thrift": other },
    own: { "shop.thrift": `include "old/shop.thrift" ${shop}`, "old/shop.thrift": other },
  })) {
    const { code, errors, out } = await generate(name, files);
    assert.equal(code, 0, errors);
    const { Orders, Shop_Money: Money } = (await importModule(out)) as Generated<"Orders"> & {
      readonly Shop_Money: AnyCodec;
    };
    await using server = createServer().handle(Orders, { pay: () => ({}) });
    await server.listen({ transport: thrift() });
    assert.equal(thriftCodec(Money).encode({ cents: 5 })[2], 1, name);
  }
});
