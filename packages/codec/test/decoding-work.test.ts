// Messages that could multiply a receiver's work. The tests count operations, since times vary.
import assert from "node:assert/strict";
import { test } from "node:test";
import { asInCall, times } from "../fuzz/support/growth.ts";
import type { StandardIssue, StandardSchemaV1 } from "../src/engine/types.ts";
import { any, array, enumeration, readerOf, struct, u8 } from "../src/index.ts";
import { jsonVariants } from "@pipit/formats/internal";
import { exactAny } from "../src/kinds/any.ts";
import { runSchema } from "../src/validators/run-schema.ts";

function rejecting(issues: readonly StandardIssue[]): StandardSchemaV1 {
  return { "~standard": { version: 1, vendor: "test", validate: () => ({ issues }) } };
}

test("a validator's issues do not each search the undefined properties of their object", (t) => {
  const keys = times(200, (i) => `k${i}`);
  const schema = rejecting(keys.map((key) => ({ message: "missing", path: [key] })));
  const { request } = jsonVariants(undefined);
  const message = request.parse(
    request.stringify({ at: new Date(0), ...Object.fromEntries(keys.map((key) => [key])) }),
  );
  const validate = t.mock.method(schema["~standard"], "validate");
  // `mock.method` refuses an array.
  const { includes } = Array.prototype;
  let searched = 0;
  /* oxlint-disable no-extend-native -- counts the calls, and is undone at once */
  try {
    Array.prototype.includes = function (this: unknown[], item: unknown) {
      searched += this.length;
      return includes.call(this, item);
    };
    void runSchema(schema, message);
  } finally {
    Array.prototype.includes = includes;
  }
  /* oxlint-enable no-extend-native */
  assert.deepEqual(Object.keys(validate.mock.calls.at(-1)?.arguments[0] as object), ["at", ...keys]);
  assert.ok(searched < 50 * keys.length, `${searched} items were searched`);
});

test("the items of an invalid array are not hashed, since their hashes may collide", (t) => {
  const colliding = times(10, (i) => BigInt(i + 1) << 64n);
  const message = exactAny.decode(exactAny.encode([...colliding, 1n]));
  const schema = rejecting([{ message: "invalid" }]);
  const validate = t.mock.method(schema["~standard"], "validate");
  const add = t.mock.method(Set.prototype, "add");
  void runSchema(schema, message);
  add.mock.restore();
  assert.deepEqual(
    validate.mock.calls.map((call) => (call.arguments[0] as unknown[]).at(-1)),
    [1n, 1],
  );
  assert.equal(add.mock.calls.filter((call) => typeof call.arguments[0] === "bigint").length, 0);
});

test("CBOR maps that are nested in each other's keys are not copied at every level", (t) => {
  let value: unknown = new Uint8Array(10_000);
  for (let level = 0; level < 100; level++) value = new Map<unknown, number>().set(value, 1).set(new Uint8Array(20), 2);
  const encoded = any.encode(value, { copy: true });
  const slice = t.mock.method(Buffer.prototype as { latin1Slice(): string }, "latin1Slice");
  any.decode(encoded);
  slice.mock.restore();
  const copied = slice.mock.calls.reduce((sum, { result = "" }) => sum + result.length, 0);
  assert.ok(copied > 0 && copied < encoded.length, `${copied} bytes were copied`);
});

test("two equal object keys are rejected, even if they fill their CBOR map", () => {
  const value = new Map([new Uint8Array(1000), new Uint8Array(1000)].map((key) => [key, 0]));
  const entry = any.encode([...value][0], { copy: true }).subarray(1);
  assert.throws(() => any.decode(Buffer.concat([Uint8Array.of(0xa2), entry, entry])), /unique keys/);
});

test("the constant fields of a peer's schema count as zero-size values in a call, but not in stored data", () => {
  const only = enumeration(["only"]);
  const Rows = array(struct({ id: u8 }));
  const encoded = Rows.encode(times(1000, () => ({ id: 1 })));
  const readerWith = (constants: number) =>
    readerOf(Rows, array(struct({ id: u8, ...Object.fromEntries(times(constants, (i) => [`c${i}`, only])) })));
  assert.equal(asInCall(() => readerWith(80).decode(encoded)).length, 1000);
  assert.throws(() => asInCall(() => readerWith(100).decode(encoded)), /too many zero-size values/);
  assert.equal(readerWith(100).decode(encoded).length, 1000);
});
