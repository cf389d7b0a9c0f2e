import assert from "node:assert/strict";
import { test } from "node:test";
import { parseProto, type Proto } from "@pipit/protobuf";
import { DescribedFiles } from "./described-files.ts";

const syntax = 'syntax = "proto3";';

/** A file that declares the service `name`, and imports `types` as `types.proto`. */
function importing(name: string, types: string): Proto {
  return parseProto(`${syntax} import "types.proto"; service ${name} {}`, { "types.proto": `${syntax} ${types}` });
}

test("unrelated imports of the same name are served as separate files", () => {
  const files = new DescribedFiles([importing("Users", "message User {}"), importing("Orders", "message Order {}")]);
  assert.equal(files.fileWith("User"), "types.proto");
  assert.equal(files.fileWith("Order"), "other/types.proto");
  assert.match(new TextDecoder().decode(files.encoded("1.proto")), /other\/types\.proto/);
});

test("two versions of one import are served as one file", () => {
  const newer = importing("Orders", "message Item {} message Page {}");
  const files = new DescribedFiles([importing("Users", "message Item {}"), newer]);
  assert.equal(files.fileWith("Item"), "types.proto");
  assert.equal(files.encoded("other/types.proto"), undefined);
});

test("a file that is listed and imported is served only under its import name", () => {
  const protos = [parseProto(`${syntax} message Item {}`), importing("Users", "message Item {}")];
  assert.equal(new DescribedFiles(protos).encoded("0.proto"), undefined);
  assert.equal(new DescribedFiles(protos.toReversed()).fileWith("Item"), "types.proto");
});

test("a listed file does not replace an import with which it shares only some names", () => {
  const listed = parseProto(`${syntax} message Empty {} service Status {}`);
  for (const types of ["message Empty {} message User {}", "message Empty { bool other = 1; }"]) {
    const files = new DescribedFiles([listed, importing("Users", types)]);
    assert.equal(files.fileWith("Status"), "0.proto");
    assert.deepEqual(
      files.encoded("types.proto"),
      new DescribedFiles([importing("Users", types)]).encoded("types.proto"),
    );
  }
});
