import assert from "node:assert/strict";
import { test } from "node:test";
import { any, struct } from "@pipit/codec";
import { jsonVariants, typedMark } from "../src/json/typed-json.ts";

const { typed } = jsonVariants(any);
const date = new Date(5);
const tagged = '{"$date":"1970-01-01T00:00:00.005Z"}';

test("a tagged value under the key __proto__ stays an own property", () => {
  const value = typed.parse(`${typedMark}{"__proto__":${tagged},"a":{"$undefined":true}}`);
  assert.equal(Object.getPrototypeOf(value), Object.prototype);
  assert.deepEqual(Object.entries(value as object), [["__proto__", date]]);
});

test("tagged values keep their place among an object's properties", () => {
  const value = typed.parse(`${typedMark}{"z":1,"at":${tagged},"gone":{"$undefined":true},"in":{"at":${tagged}}}`);
  assert.deepEqual(Object.entries(value as object), Object.entries({ z: 1, at: date, in: { at: date } }));
});

test("a malformed tag is reported with its path", () => {
  assert.throws(() => typed.parse(`${typedMark}{"a":1,"b":[{"at":{"$date":7}}]}`), /\$\.b\[0\]\.at: expected/);
});

test("two fields with the same alias each get the tagged value", () => {
  const split = struct({ a: any, b: any }, { aliases: { a: ["old"], b: ["old"] } });
  const old = { at: date };
  assert.deepEqual(jsonVariants(split).typed.parse(typed.stringify({ old })), { a: old, b: old });
});

test("an entity that another toJSON returns is written through its own toJSON, as in CBOR", () => {
  class User {
    readonly name = "Ada";
    readonly passwordHash = "secret";
    toJSON(): object {
      return { name: this.name };
    }
  }
  const reference = { toJSON: () => new User() };
  assert.equal(jsonVariants(any).plain.stringify([reference]), '[{"name":"Ada"}]');
  // Without tags, which a client of version 1.0 cannot read.
  assert.equal(typed.stringify([reference]), '[{"name":"Ada"}]');
  assert.deepEqual(any.decode(any.encode([reference])), [{ name: "Ada" }]);
});
