import assert from "node:assert/strict";
import { test } from "node:test";
import { inspect } from "node:util";
import { dataOf, hasSentToJson } from "./to-json.ts";

const toJSON = (): string => "masked";

test("toJSON applies to objects and URLs, but not to the types that encoders know", () => {
  assert.deepEqual([{ toJSON }, new URL("http://a")].map(dataOf), ["masked", "http://a/"]);
  const collections = [[], new Map(), new Set()].map((collection) => Object.assign(collection, { toJSON }));
  for (const value of [...collections, new Date(0), Buffer.of(1), { toJSON: "text" }, null])
    assert.equal(dataOf(value), value);
});

test("a toJSON that returns its own object runs once", () => {
  let runs = 0;
  const entity = { toJSON: (): object => (runs++, entity) };
  assert.deepEqual([dataOf(entity), runs], [entity, 1]);
});

test("a chain of one class's toJSON is followed only if it ends within eight further calls", () => {
  class Link {
    readonly left: number;
    constructor(left: number) {
      this.left = left;
    }
    toJSON(): unknown {
      return this.left === 0 ? "end" : new Link(this.left - 1);
    }
  }
  assert.deepEqual([dataOf(new Link(8)), dataOf(new Link(9))], ["end", new Link(8)]);
});

test("a clone whose toJSON cannot run twice is not converted again, but an entity of another kind is", () => {
  /** Each call makes a class of its own, whose `toJSON` has the same source. */
  const newClass = () =>
    class {
      next: object | undefined;
      toJSON(): object {
        return this.next ?? assert.fail("Converted twice");
      }
    };
  const [Order, Invoice] = [newClass(), newClass()];
  class Reorder extends Order {}
  for (const [entity, next] of [
    [new Order(), new Order()],
    [new Order(), new Reorder()],
    [new Reorder(), new Order()],
  ] as const) {
    assert.equal(dataOf(Object.assign(entity, { next })), next);
  }
  for (const next of [new Invoice(), Object.assign(new Order(), { toJSON: () => assert.fail("Converted twice") })])
    assert.throws(() => dataOf(Object.assign(new Order(), { next })), /Converted twice/);
});

test("an object without a prototype may be a clone too", () => {
  const masked = (): object => Object.assign(Object.create(null) as object, { toJSON: masked });
  assert.equal(Object.getPrototypeOf(dataOf(masked())), null);
});

test("only a toJSON in the part of a message that is sent counts", () => {
  const entity = { toJSON };
  const cycle: Record<string, unknown> = {};
  Object.assign(cycle, { self: cycle, entity });
  const unloaded = Object.defineProperty({}, "team", { get: () => assert.fail() });
  for (const [message, sent, expected] of [
    [entity, {}, true],
    [{ rows: [1, entity] }, { rows: [1, {}] }, true],
    [new Map([["a", entity]]), new Map([["a", {}]]), true],
    [cycle, cycle, true],
    [[unloaded, unloaded], [unloaded, unloaded], false],
    [{ entity, row: {} }, { row: {} }, false],
    [entity, "masked", false],
    [[new Date(0), Buffer.of(1), undefined], [new Date(0), Buffer.of(1), {}], false],
    [unloaded, { team: {} }, false],
  ] as const) {
    assert.equal(hasSentToJson(message, sent), expected, inspect(message));
  }
});
