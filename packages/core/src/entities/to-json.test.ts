import assert from "node:assert/strict";
import { test } from "node:test";
import { dataOf } from "./to-json.ts";

const toJSON = (): string => "masked";

test("toJSON applies to every object except dates and bytes", () => {
  assert.deepEqual([{ toJSON }, new URL("http://a")].map(dataOf), ["masked", "http://a/"]);
  for (const collection of [[], new Map(), new Set()])
    assert.equal(dataOf(Object.assign(collection, { toJSON })), "masked");
  for (const value of [new Date(0), Buffer.of(1), { toJSON: "text" }, null]) assert.equal(dataOf(value), value);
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
