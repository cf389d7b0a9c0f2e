// `pipit generate`, and the module that it writes, warn of declarations that have other field ids than their own.
import assert from "node:assert/strict";
import { mkdirSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { test } from "node:test";
import type { AnyCodec } from "@pipit/codec";
import { createServer } from "@pipit/server";
import { thrift, thriftCodec } from "@pipit/thrift";
import { warningsOf } from "../../../../../tooling/warnings.ts";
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
  const { code, errors } = await pipit("generate", ...inputs, "--out", out);
  assert.equal(code, 0, errors);
  return { errors, module: (await importModule(out)) as Generated<"Orders"> & { readonly Money: AnyCodec } };
}

const app = 'include "old/shop.thrift" struct App {}';
const declarations = (fields: string): string => `struct Money { ${fields} } service Orders { void pay(${fields}) }`;

/** Serves `Orders` and encodes a `Money`, twice. Returns the warnings, and the field id that was encoded. */
async function use({ Orders, Money }: Awaited<ReturnType<typeof generate>>["module"]) {
  let id: number | undefined;
  const warnings = await warningsOf(async () => {
    for (let i = 0; i < 2; i++) {
      await using server = createServer().handle(Orders, { pay: () => ({}) });
      await server.listen({ transport: thrift() });
      id = thriftCodec(Money).encode({ cents: 5 })[2];
    }
  });
  return { warnings, id };
}

test("an input's service and struct that an earlier input's include hides cause warnings, and keep their bytes", async () => {
  const files = { "app.thrift": app, "shop.thrift": declarations("1: i32 cents") };
  const { errors, module } = await generate("hidden", { ...files, "old/shop.thrift": declarations("2: i32 cents") });
  assert.match(
    errors,
    /the service Orders from the included .*old\/shop\.thrift, not from .*hidden\/shop\.thrift\. Rename/,
  );
  assert.match(
    errors,
    /the struct Money from the included .*old\/shop\.thrift, not from .*hidden\/shop\.thrift\. Rename/,
  );
  const { warnings, id } = await use(module);
  assert.deepEqual(
    warnings.map((text) => /of the (\w+ \w+)/.exec(text)?.[1]),
    ["service Orders", "struct Money"],
  );
  assert.equal(id, 2);
});

test("an included declaration that changes no field id causes no warning", async () => {
  const shop = declarations("1: i32 cents");
  const other = declarations("2: i32 cents");
  for (const [name, files] of Object.entries({
    equal: { "app.thrift": app, "shop.thrift": shop, "old/shop.thrift": shop },
    larger: { "app.thrift": app, "shop.thrift": shop, "old/shop.thrift": declarations("1: i32 cents, 2: string note") },
    later: { "shop.thrift": shop, "tools.thrift": app, "old/shop.thrift": other },
    own: { "shop.thrift": `include "old/shop.thrift" ${shop}`, "old/shop.thrift": other },
  })) {
    const { errors, module } = await generate(name, files);
    assert.doesNotMatch(errors, /field ids/, name);
    assert.deepEqual(await use(module), { warnings: [], id: 1 }, name);
  }
});

test("the parser's warning is printed by the command, and emitted by the module", async () => {
  const text = `typedef string uuid struct User { 1: uuid id } ${declarations("1: i32 cents")}`;
  const { errors, module } = await generate("ids", { "own-ids.thrift": text });
  assert.match(errors, /own-ids\.thrift declares its own type uuid/);
  assert.match((await use(module)).warnings.join(), /^own-ids\.thrift declares its own type uuid/);
});
