// Pages of the manual show a file, and the contract that `pipit import` makes of it.
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import { parseProto } from "@pipit/protobuf";
import { parseThrift } from "@pipit/thrift";
import { withoutLayout } from "../../../../tooling/tutorial.ts";
import { importProto } from "../../src/idl/proto/import-proto.ts";
import { importThrift } from "../../src/idl/thrift/import-thrift.ts";

const options = { optional: false };

test("the contracts in the manual are what import prints", () => {
  assertPage("protobuf", "proto", (text) => importProto(parseProto(text), "shop.proto", options));
  assertPage("thrift", "thrift", (text) => importThrift(parseThrift(text), "shop.thrift", options));
});

function assertPage(name: string, language: string, importText: (text: string) => string): void {
  const page = readFileSync(new URL(`../../../../docs/${name}.md`, import.meta.url), "utf8");
  const [, text = ""] = new RegExp(`\`\`\`${language}\n([^]*?)\`\`\``).exec(page) ?? [];
  const [, contract = ""] = /```ts\n(\/\/ Written by[^]*?)\n```/.exec(page) ?? [];
  assert.equal(withoutLayout(contract), withoutLayout(importText(text)));
}
