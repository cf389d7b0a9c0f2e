// The manual shows a `.proto` file, and the contract that `pipit import` makes of it.
import assert from "node:assert/strict";
import { test } from "node:test";
import { parseProto } from "@pipit/protobuf";
import { codeBlock } from "../../../../tooling/manual.ts";
import { withoutLayout } from "../../../../tooling/tutorial.ts";
import { importProto } from "../../src/idl/proto/import-proto.ts";

test("the contract in the manual is the end of what import prints", () => {
  const proto = parseProto(codeBlock("docs/protobuf.md", "package shop.v1;"));
  const printed = importProto(proto, "shop.proto", { optional: false });
  const start = "export const Order =";
  assert.equal(
    withoutLayout(codeBlock("docs/protobuf.md", start)),
    withoutLayout(printed.slice(printed.indexOf(start))),
  );
});
