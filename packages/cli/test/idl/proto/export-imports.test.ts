import assert from "node:assert/strict";
import { test } from "node:test";
import { date, type Service, service, struct, unary } from "pipit";
import type { ExportedFile } from "../../../src/idl/export.ts";
import { protoFormat } from "../../../src/idl/proto/proto-format.ts";

const empty = struct({});
const method = unary(empty, empty);

function exported(contract: Service, files: Readonly<Record<string, string>>): ExportedFile {
  const read = (path: string) => (path in files ? Buffer.from(`syntax = "proto3"; ${files[path]}`) : undefined);
  return protoFormat.exportFile({ contracts: [contract], names: new Map() }, "api.proto", read);
}

test("the import of struct.proto stays while any of its types is used", () => {
  for (const type of ["ListValue", "NullValue"]) {
    const { text, problems } = exported(service("S", { put: method }), {
      "api.proto": `import "google/protobuf/struct.proto"; service S { rpc Put(Row) returns (Row); }
        message Row { google.protobuf.Struct extra = 1; } message Other { google.protobuf.${type} value = 1; }`,
    });
    assert.deepEqual(problems, []);
    assert.match(text, /struct\.proto.*reserved 1;/s);
  }
});

test("a service of an imported file gets no new method, and the export names that file", () => {
  const files = {
    "api.proto": 'import "orders.proto";',
    "orders.proto": "message M {} service Orders { rpc Find(M) returns (M); }",
  };
  assert.deepEqual(exported(service("Orders", { find: method }), files).problems, []);
  assert.deepEqual(exported(service("Orders", { find: method, cancel: method }), files).problems, [
    "Orders is declared in orders.proto without cancel. Update that file first",
  ]);
});

test("a wildcard in a string starts no comment", () => {
  const { text } = exported(service("S", { put: unary(struct({ at: date }), empty) }), {
    "api.proto": `service S { rpc Put(Row) returns (Row) { option (google.api.http).put = "/{name=rows/*}"; } }
      message Row {} /* The end. */`,
  });
  assert.match(text, /timestamp\.proto/);
});
