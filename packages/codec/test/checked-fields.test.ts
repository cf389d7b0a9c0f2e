import assert from "node:assert/strict";
import { test } from "node:test";
import * as v from "valibot";
import { z as zod4 } from "zod";
import { z as zod3 } from "zod/v3";
import { array, checked, type Codec, lazy, nullable, optional, record, string, struct } from "../src/index.ts";
import type { StandardSchemaV1 } from "../src/engine/types.ts";

const line = (): Codec<{ sku: string }> => struct({ sku: string });
const Order = struct({ lines: array(line()), gift: optional(nullable(line())), byId: record(line()), extra: string });

function assertLacksFields(validator: StandardSchemaV1): void {
  const message = /the codec lacks \$\.isPublic, \$\.gift\.note, \$\.lines\[\]\.note, \$\.byId\[\]\.note, which/;
  assert.throws(() => checked(Order, validator).encode({ lines: [], byId: {}, extra: "" }), { message });
}

for (const [version, z] of Object.entries({ "Zod 4": zod4, "Zod 3": zod3 as unknown as typeof zod4 })) {
  test(`the fields that a codec lacks are found at any depth of ${version}`, () => {
    const Line = z.object({ sku: z.string(), note: z.string().optional() });
    const order = z.object({
      lines: z.array(Line).default([]),
      gift: z.union([Line, z.null()]).optional(),
      byId: z.record(z.string(), Line.refine(Boolean)),
      isPublic: z.boolean().default(true),
    });
    assertLacksFields(order.transform(Object.entries));
  });
}

test("the fields that a codec lacks are found at any depth of Valibot", () => {
  const Line = v.object({ sku: v.string(), note: v.optional(v.string()) });
  const order = v.object({
    lines: v.array(Line),
    gift: v.nullish(Line),
    byId: v.record(
      v.string(),
      v.pipe(
        Line,
        v.check(({ sku }) => sku !== ""),
      ),
    ),
    isPublic: v.optional(v.boolean(), true),
  });
  assertLacksFields(order);
});

const Note = zod4.object({ title: zod4.string(), isShared: zod4.boolean().default(true) });

test("checked() throws at each use if it cannot send a field, also through lazy and a second validator", () => {
  const Page = struct({ note: lazy(() => Title) });
  const once = checked(Page, zod4.object({ note: Note }));
  const twice = checked(once, zod4.any());
  const Title: Codec<{ title: string }> = struct({ title: string });
  const page = { note: { title: "a" } };
  for (const codec of [once, twice]) {
    const refusal = { name: "TypeError", message: /lacks \$\.note\.isShared,/ };
    assert.throws(() => codec.encode(page), refusal);
    assert.throws(() => codec.decode(Page.encode(page)), refusal);
  }
});

test("checked() accepts a field that a transform adds, also if a second validator declares it", () => {
  const withDefault = Note.pick({ title: true }).transform((note) => ({ ...note, isShared: true }));
  const codec = checked(checked(struct({ title: string }), withDefault), Note);
  assert.deepEqual(codec.decode(codec.encode({ title: "a" })), { title: "a", isShared: true });
});
