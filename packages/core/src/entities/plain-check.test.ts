import assert from "node:assert/strict";
import { test } from "node:test";
import {
  any,
  array,
  bytes,
  type Codec,
  lazy,
  map,
  message,
  nullable,
  optional,
  record,
  set,
  string,
  struct,
  timestamp,
  tuple,
  union,
} from "@pipit/codec";
import { typeGraphOf } from "@pipit/codec/internal";
import { entityConverter } from "./convert-entities.ts";
import { compilePlainCheck, isPlain, nestingOf } from "./plain-check.ts";
import { dataOf } from "./to-json.ts";

const Card = message({ number: string });
const plain = { number: "1" };
const masked = { number: "secret", toJSON: () => ({ number: "**" }) };
const newer = { number: "1", $unknown: Uint8Array.of(8, 1) };

/** Each kind of place that a card can have. */
const places: Record<string, readonly [unknown, (card: object) => unknown]> = {
  root: [Card, (card) => card],
  field: [struct({ a: string, 'odd "name"': optional(Card) }), (card) => ({ a: "", 'odd "name"': card })],
  nullable: [nullable(Card), (card) => card],
  array: [array(nullable(Card)), (card) => [null, plain, card]],
  "set for an array": [array(Card), (card) => new Set([card])],
  set: [set(Card), (card) => new Set([card])],
  tuple: [tuple([string, Card]), (card) => ["", card]],
  record: [record(Card), (card) => ({ a: card })],
  map: [map(string, Card), (card) => new Map([["a", card]])],
  "key of a map": [map(Card, string), (card) => new Map([[card, "a"]])],
  union: [union({ cash: string, card: Card }), (card) => ({ type: "card", value: card })],
  any: [struct({ data: any }), (card) => ({ data: [card] })],
};

function checkOf(type: unknown, dropsUnknownFields = true): (value: unknown) => boolean {
  const nesting = nestingOf(typeGraphOf(type)!.schema, dropsUnknownFields);
  const compiled = compilePlainCheck(nesting);
  return (value) => {
    const result = isPlain(nesting, value, 100);
    assert.equal(compiled(value, 100), result, "the generated check agrees");
    return result;
  };
}

for (const [name, [type, place]] of Object.entries(places)) {
  test(`a converter gives the same results after it has generated its check [${name}]`, () => {
    const create = () => entityConverter(type, { dataOf, dropsUnknownFields: true });
    const used = create();
    for (let i = 0; i < 100; i++) used(place(plain));
    for (const card of [masked, newer]) {
      assert.equal(checkOf(type)(place(card)), false);
      assert.deepEqual(used(place(card)), create()(place(card)));
      assert.notDeepEqual(used(place(card)), place(card));
    }
  });
}

test("ordinary messages pass, with dates and records of text", () => {
  const type = message({ at: timestamp, labels: record(string), cards: array(Card), data: any });
  assert.ok(checkOf(type)({ at: new Date(0), labels: { a: "" }, cards: [plain], data: 1 }));
  assert.ok(checkOf(Card, false)(newer));
});

test("a container with a toJSON, and a union's unknown case, do not pass", () => {
  assert.equal(checkOf(array(string))(Object.assign(["secret"], { toJSON: () => [] })), false);
  assert.equal(checkOf(union({ a: string, $unknown: bytes }))({ type: "$unknown", value: Uint8Array.of(1) }), false);
});

test("a cycle does not pass", () => {
  const Node: Codec<{ next?: unknown }> = struct({ next: optional(lazy(() => Node)) });
  const cycle = { next: {} };
  assert.ok(checkOf(Node)(cycle));
  assert.equal(checkOf(Node)(Object.assign(cycle, { next: cycle })), false);
});
