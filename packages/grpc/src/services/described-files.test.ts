import assert from "node:assert/strict";
import { test } from "node:test";
import { parseProto, type Proto } from "@pipit/protobuf";
import { DescribedFiles } from "./described-files.ts";

const syntax = 'syntax = "proto3";';

/** A file that declares the service `name`, and imports `types` as `path`. */
function importing(name: string, path: string, types: string): Proto {
  return parseProto(`${syntax} import "${path}"; service ${name} {}`, { [path]: `${syntax} ${types}` });
}

test("two versions of one import are served as one file", () => {
  const newer = importing("Orders", "types.proto", "message Item {} message Page {}");
  const files = new DescribedFiles([importing("Users", "types.proto", "message Item {}"), newer]);
  assert.equal(files.fileWith("Item"), "types.proto");
  assert.deepEqual(files.withImports("other/types.proto"), []);
});

test("a file does not replace an import that declares the same names", () => {
  const users = importing("Users", "users.proto", "message Request { string name = 1; }");
  const orders = importing("Orders", "orders.proto", "message Request { string sku = 1; }");
  assert.deepEqual(
    new DescribedFiles([users, orders]).encoded("orders.proto"),
    new DescribedFiles([orders]).encoded("orders.proto"),
  );
});
