import assert from "node:assert/strict";
import { test } from "node:test";
import { setImmediate as nextTurn } from "node:timers/promises";
import * as v from "valibot";
import { z as zod4 } from "zod";
import { z as zod3 } from "zod/v3";
import { array, checked, type Codec, lazy, nullable, optional, record, string, struct } from "../src/index.ts";
import { missingFields } from "../src/kinds/missing-fields.ts";

const line = (): Codec<{ sku: string }> => struct({ sku: string });
const Order = struct({ lines: array(line()), gift: optional(nullable(line())), byId: record(line()), extra: string });
const missing = ["$.byId[].note", "$.gift.note", "$.isPublic", "$.lines[].note"];

for (const [version, z] of Object.entries({ "Zod 4": zod4, "Zod 3": zod3 as unknown as typeof zod4 })) {
  test(`the fields that a codec lacks are found at any depth of ${version}`, () => {
    const Line = z.object({ sku: z.string(), note: z.string().optional() });
    const order = z.object({
      lines: z.array(Line).default([]),
      gift: z.union([Line, z.null()]).optional(),
      byId: z.record(z.string(), Line.refine(Boolean)),
      isPublic: z.boolean().default(true),
    });
    assert.deepEqual(missingFields(Order, order.transform(Object.entries)).toSorted(), missing);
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
  assert.deepEqual(missingFields(Order, order).toSorted(), missing);
});

test("checked() warns once of a field that it cannot send, and not of a field that a transform adds", async (t) => {
  const warn = t.mock.method(process, "emitWarning", () => {});
  const Note = zod4.object({ title: zod4.string(), isShared: zod4.boolean().default(true) });
  const define = (): unknown => checked(struct({ note: lazy(() => Title) }), zod4.object({ note: Note }));
  define();
  define();
  const Title: Codec<{ title: string }> = struct({ title: string });
  checked(
    Title,
    Note.pick({ title: true }).transform((note) => ({ ...note, id: 1 })),
  );
  await nextTurn();
  assert.equal(warn.mock.callCount(), 1);
  assert.match(String(warn.mock.calls[0]?.arguments[0]), /lacks \$\.note\.isShared,/);
});
