import assert from "node:assert/strict";
import { test } from "node:test";
import { service, string, struct, unary } from "pipit";
import { protoFormat } from "../../src/idl/proto/proto-format.ts";
import { thriftFormat } from "../../src/idl/thrift/thrift-format.ts";

for (const format of [protoFormat, thriftFormat]) {
  const exported = (doc: string | undefined, old?: string) => {
    const errors = { gone: struct({}) };
    const contracts = [service("a.A", { find: unary(struct({ id: string }), string, { doc, errors }) })];
    const read = (path: string) => (path === "a" && old !== undefined ? Buffer.from(old) : undefined);
    return format.exportFile({ contracts, names: new Map() }, "a", read);
  };

  test(`${format.name}: a method's doc adds only comments, to new and existing methods`, () => {
    const doc = 'Finds it.\n\n""" \\u } */ a\rb\0c\u2028google.protobuf.Timestamp';
    const comment = '  // Finds it.\n  //\n  // " "" \\ u } * / a\n  // b c\n  // google.protobuf.Timestamp\n';
    const [plain, { text }] = [exported(undefined).text, exported(doc)];
    assert.equal(text, plain.replace("service A {\n", `$&${comment}`));
    for (const old of [plain, text]) assert.deepEqual(exported(doc, old), { text, notes: [], problems: [] });
  });

  test(`${format.name}: a changed doc replaces the method's comment, and no doc keeps it`, () => {
    const old = exported("Old.\nText.").text;
    assert.equal(exported("New.", old).text, exported("New.").text);
    assert.equal(exported(undefined, old).text, old);
  });
}
