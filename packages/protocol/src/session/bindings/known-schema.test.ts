import assert from "node:assert/strict";
import { test } from "node:test";
import { any, enumeration, optional, string, struct, u32 } from "@pipit/codec";
import { service, unary } from "@pipit/core";
import { typesOf } from "@pipit/core/internal";
import { knownSchema, ownSchema } from "./known-schema.ts";
import { wireMethodOf } from "./wire-method.ts";

const bytesOf = (fields: Parameters<typeof struct>[0]): Uint8Array => any.encode(struct(fields).schema);

test("equal schemas of peers are one object, and are resolved once for each codec", () => {
  const [a, b, other] = [{ id: u32 }, { id: u32 }, { id: string }].map((fields) => knownSchema(bytesOf(fields)));
  assert.equal(a, b);
  assert.notEqual(a, other);
  const codec = struct({ id: u32, note: optional(string) });
  assert.equal(a?.decoderFor(codec as never), b?.decoderFor(codec as never));
});

test("equal methods of contracts made anew are one method for peers", () => {
  const make = (note = {}) =>
    service("a.B", { find: unary(struct({ id: u32 }), struct({ id: u32, ...note }), { errors: { gone: u32 } }) })
      .methods.find;
  assert.equal(wireMethodOf(make()), wireMethodOf(make()));
  assert.notEqual(wireMethodOf(make()), wireMethodOf(make({ note: optional(u32) })));
});

test("the schema of a declared type is that of a peer with the same declaration", () => {
  const { request } = typesOf(service("a.B", { find: unary(struct({ id: u32 }), u32) }).methods.find);
  assert.equal(ownSchema(request), knownSchema(bytesOf({ id: u32 })));
});

test("a Temporal class is sent as a string in every place of a type, but an enum's value with its name is kept", () => {
  const sent = (schema: unknown): unknown => ownSchema({ codec: {}, schema } as never)?.parse();
  const { schema: names } = enumeration(["Temporal.Instant", "Temporal.PlainDate"]);
  const around = (type: string): unknown => ({
    type: "map",
    key: type,
    of: { type: "tuple", of: [type, names, { type: "array", of: type }] },
  });
  assert.deepEqual(sent(around("Temporal.Instant")), around("string"));
  assert.equal(sent("Temporal.Instant"), "string");
});
