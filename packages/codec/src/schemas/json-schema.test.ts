import assert from "node:assert/strict";
import { test } from "node:test";
import { enumeration, string, struct, toJsonSchema } from "../index.ts";

test("editing a JSON Schema changes neither its codec nor any other part or schema", () => {
  const Order = struct({ status: enumeration(["open", "paid", "cancelled"]), id: string, note: string });
  const order = { status: "paid", id: "1", note: "" } as const;
  const encoded = Order.encode(order, { copy: true });
  const { properties } = toJsonSchema(Order) as {
    properties: { status: { enum: string[] }; id: object; note: object };
  };
  properties.status.enum.sort();
  Object.assign(properties.id, { maxLength: 8 });
  assert.deepEqual(Order.decode(encoded), order);
  assert.deepEqual(properties.note, { type: "string" });
  assert.equal(toJsonSchema(string)["maxLength"], undefined);
});
