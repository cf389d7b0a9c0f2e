// Modules that were generated from different versions of a file accept each other's values.
import assert from "node:assert/strict";
import { mkdirSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { test } from "node:test";
import { type Codec, implicit, message, string } from "@pipit/codec";
import { hessian } from "@pipit/dubbo";
import { protobuf } from "@pipit/protobuf";
import { thriftCodec } from "@pipit/thrift";
import { modulesFolder } from "../../peers/modules-folder.ts";
import { generated } from "./generated.ts";

const folder = modulesFolder();

async function moduleOf(name: string, text: string): Promise<Record<"Money" | "Bill", Codec<unknown>>> {
  const path = join(folder, name);
  mkdirSync(dirname(path));
  writeFileSync(path, text);
  return (await generated(`${path}.ts`, path)) as never;
}

const proto = (fields: string, values = ""): string =>
  `syntax = "proto3"; package versions; enum Unit { EUR = 0; ${values} }
  message Money { int64 cents = 1; Unit unit = 2; ${fields} } message Bill { repeated Money items = 1; Bill part = 2; }`;
const older = await moduleOf("older/money.proto", proto("string removed = 3;"));
const newer = await moduleOf("newer/money.proto", proto("string memo = 4;", "USD = 1;"));
await moduleOf("renumbered/money.proto", proto("string other = 3;"));

/** Enough calls for a codec to be compiled. */
const often = (check: () => void): void => Array.from({ length: 30 }).forEach(check);

test("Protobuf sends the fields and enum values of an earlier or later version", () => {
  const cases = [
    [newer, older, { cents: 5n, unit: "usd", memo: "tip" }],
    [older, newer, { cents: 5n, unit: "eur", removed: "old" }],
  ] as const;
  for (const [decoding, sending, money] of cases) {
    const decoded = protobuf(decoding.Money).decode(protobuf(decoding.Money).encode(money));
    const bill = { items: [], part: { items: [decoded, structuredClone(decoded)] } };
    often(() => assert.deepEqual(protobuf(decoding.Bill).decode(protobuf(sending.Bill).encode(bill)), bill));
  }
});

test("a version is still known after many modules with the same fields have loaded", async () => {
  const text = (values: string): string => proto("", values).replace("versions", "many");
  const regenerated = await moduleOf("first/first.proto", text("USD = 1;"));
  let last = regenerated;
  for (let i = 0; i < 5; i++) last = await moduleOf(`later${i}/later${i}.proto`, text(""));
  const money = { cents: 5n, unit: "usd" };
  assert.deepEqual(protobuf(regenerated.Money).decode(protobuf(last.Money).encode(money)), money);
});

test("other encodings skip the fields of another version", async () => {
  const thrift = await moduleOf("a/money.thrift", "struct Money { 1: i64 cents }");
  await moduleOf("b/money.thrift", "struct Money { 1: i64 cents, 2: string memo }");
  const java = message({ cents: implicit(string) }, { name: "versions.JavaMoney" });
  message({ cents: implicit(string), memo: implicit(string) }, { name: "versions.JavaMoney" });
  const cases: readonly (readonly [{ encode(value: never): unknown }, unknown])[] = [
    [older.Money, 5n],
    [thriftCodec(thrift.Money), 5n],
    [hessian(java), "5"],
  ];
  for (const [codec, cents] of cases) {
    often(() => assert.deepEqual(codec.encode({ cents, memo: "tip" } as never), codec.encode({ cents } as never)));
    assert.throws(() => codec.encode({ cents, meno: "tip" } as never), /unknown field "meno"/);
  }
});

test("a misspelt field, and a field whose number means something else, are errors", () => {
  const bills = protobuf(older.Bill);
  often(() => assert.throws(() => bills.encode({ items: [{ cent: 5n }] }), /items\[0\].*"cent". Did you mean "cents"/));
  assert.throws(() => bills.encode({ items: [{ other: "x" }] }), /unknown field "other"/);
});

test("an error deep in a recursive value is not retried with every combination of versions", () => {
  let reads = 0;
  let bill: object = Object.defineProperty({}, "misspelt", { enumerable: true, get: () => ++reads });
  for (let depth = 0; depth < 12; depth++) bill = { part: bill };
  assert.throws(() => protobuf(older.Bill).encode(bill), /unknown field "misspelt"/);
  assert.ok(reads < 100, `${reads} reads`);
});

test("a namesake without a common field is another type", () => {
  const Request = message({ id: string }, { name: "versions.Request" });
  message({ query: string }, { name: "versions.Request" });
  assert.throws(() => Request.encode({ id: "a", query: "b" } as never), /unknown field "query"/);
});
