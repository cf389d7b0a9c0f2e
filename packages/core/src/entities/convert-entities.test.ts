import assert from "node:assert/strict";
import { test } from "node:test";
import {
  any,
  array,
  cbor,
  type Codec,
  lazy,
  map,
  nullable,
  optional,
  record,
  set,
  string,
  struct,
  tuple,
  union,
} from "@pipit/codec";
import { entityConverter } from "./convert-entities.ts";
import { dataOf } from "./to-json.ts";

const converterOf = (type: unknown) => entityConverter(type, { dataOf });

const Card = struct({ card: string });
const masked = { card: "**" };
const entity = { card: "4242", toJSON: () => masked };

const places: readonly [type: unknown, wrap: (value: object) => unknown][] = [
  [nullable(Card), (value) => value],
  [struct({ a: optional(Card) }), (a) => ({ a })],
  [array(Card), (value) => [masked, value]],
  [tuple([string, Card]), (value) => ["a", value]],
  [set(Card), (value) => new Set([value])],
  [map(string, Card), (value) => new Map([["a", value]])],
  [map(Card, string), (value) => new Map([[value, "a"]])],
  [record(Card), (a) => ({ a })],
  [record(string), (value) => value],
  [union({ a: Card }), (value) => ({ type: "a", value })],
  [struct({ a: any }), (value) => ({ a: [value] })],
  [undefined, (a) => ({ a })],
];

test("an entity is converted wherever a type can hold it, and plain data is not copied", () => {
  for (const [type, wrap] of places) {
    const plain = wrap(masked);
    assert.deepEqual(converterOf(type)(wrap(entity)), plain);
    assert.equal(converterOf(type)(plain), plain);
  }
});

test("cbor({ toJSON: false }) keeps its instances", () => {
  for (const dropsUnknownFields of [false, true])
    assert.equal(entityConverter(cbor({ toJSON: false }), { dataOf, dropsUnknownFields })(entity), entity);
});

test("a cycle that the type follows is refused", () => {
  const Link: Codec<{ next?: unknown }> = struct({ next: optional(lazy(() => Link)) }) as never;
  const link: { next?: unknown } = {};
  assert.throws(() => converterOf(Link)((link.next = link)), /cycle/);
});
