import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import { any, array, implicit, map, message, nullable, record, set, string, struct, tuple } from "@pipit/codec";
import { hessian } from "./hessian.ts";
import { HessianWriter } from "./hessian-writer.ts";

// The file has the bytes that Dubbo 3.3.5 writes with Guava 27. packages/dubbo/peers/guava.test.ts makes real calls.

const lines = readFileSync(new URL("../../test/guava-values.txt", import.meta.url), "utf8")
  .trim()
  .split("\n");
const samples = new Map(lines.map((line) => line.split("\t") as [string, string]));
const sent = (name: string) => Buffer.from(samples.get(name) ?? assert.fail(name), "hex");
const pairs = { a: "1", b: "2" };

test("Guava's lists and sets are read where the contract declares a list or a set", () => {
  for (const name of [
    "list plain",
    "list asList",

    "set plain",
    "set sorted",
    "set keySet",
    "set enum",
  ]) {
    assert.deepEqual(hessian(array(string)).decode(sent(name)), ["a", "b"], name);
    assert.deepEqual(hessian(set(string)).decode(sent(name)), new Set(["a", "b"]), name);
    assert.deepEqual(hessian(nullable(tuple([string, string]))).decode(sent(name)), ["a", "b"], name);
  }
  assert.deepEqual(hessian(array(string)).decode(sent("list values")), ["1", "2"]);
  assert.deepEqual(hessian(array(string)).decode(sent("list empty")), []);
});

test("Guava's maps have their entries where the contract declares a map", () => {
  for (const name of ["map plain", "map sorted", "map bi", "map enum", "map inverse"]) {
    assert.deepEqual(hessian(record(string)).decode(sent(name)), pairs, name);
    assert.deepEqual(hessian(record(any)).decode(sent(name)), pairs, name);
    assert.deepEqual(hessian(map(string, string)).decode(sent(name)), new Map(Object.entries(pairs)), name);
  }
  assert.deepEqual(hessian(record(array(string))).decode(sent("lists by key")), { 1: ["a"], 2: ["b"] });
});

test("any, a Standard Schema, a struct and a collection of the other kind still get Guava's object", () => {
  const validator = { "~standard": { version: 1, vendor: "test", validate: (value: unknown) => ({ value }) } } as const;
  const form = { keys: ["a", "b"], values: ["1", "2"] };
  for (const codec of [any, validator, struct({ keys: array(string), values: array(string) })]) {
    assert.deepEqual(hessian(codec).decode(sent("map plain")), form);
  }
  assert.deepEqual(hessian(record(any)).decode(sent("list plain")), { elements: ["a", "b"] });
  assert.throws(() => hessian(array(string)).decode(sent("map plain")), /expected array, got .*ImmutableMap/);
});

test("a generated contract writes an undeclared Guava map back as it came, and a declared one in its order", () => {
  const to = new HessianWriter();
  to.beginMap();
  to.text("data");
  const holder = Buffer.concat([to.out.take(), sent("map plain"), Buffer.from("Z")]);
  const writtenBack = (data: typeof any) => {
    const codec = hessian(message({ data: implicit(nullable(data)) }, { name: "a.Holder" }));
    return Buffer.from(codec.encode(codec.decode(holder))).toString("latin1");
  };
  assert.match(writtenBack(any), /ImmutableMap\$SerializedForm/);
  assert.match(writtenBack(record(string) as never), /java\.util\.LinkedHashMap.a.1.b.2Z/s);
});

/** Starts a serialized form of Guava with these fields. */
function beginForm(name: string, fields: string[]) {
  const to = new HessianWriter();
  to.object(to.define(`com.google.common.collect.${name}$SerializedForm`, fields));
  return to;
}

test("a view of itself, and a map with more keys than values, are refused", () => {
  const view = beginForm("ImmutableAsList", ["collection"]);
  view.reference(0);
  assert.throws(() => hessian(array(string)).decode(view.out.take()), /expected array, got .*ImmutableAsList/);
  const uneven = beginForm("ImmutableMap", ["keys", "values"]);
  uneven.list(1, undefined);
  uneven.text("a");
  uneven.list(0, undefined);
  assert.throws(() => hessian(record(string)).decode(uneven.out.take()), { code: "type" });
});
