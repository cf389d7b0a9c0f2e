import assert from "node:assert/strict";
import { test } from "node:test";
import { JavaClass } from "./java-values.ts";
import { cacheClass, findCachedClass } from "./known-classes.ts";

test("a cached class is not taken for one whose last field differs in its last letter", () => {
  const definition = (field: string): Uint8Array => Uint8Array.from(Buffer.from(`\x05Point\x91\x01${field}`, "latin1"));
  const find = (bytes: Uint8Array) => findCachedClass(bytes, new DataView(bytes.buffer), 0, bytes.length)?.type;
  const type = new JavaClass("Point", ["x"]);
  cacheClass(definition("x"), 0, definition("x").length, type);
  assert.equal(find(definition("x")), type);
  assert.equal(find(definition("y")), undefined);
});
