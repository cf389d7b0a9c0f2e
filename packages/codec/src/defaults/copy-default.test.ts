import assert from "node:assert/strict";
import { test } from "node:test";
import { runInNewContext } from "node:vm";
import { decodedSize } from "../bytes/decoded-size.ts";
import { any, array, bytes, implicit, optional, struct, u32, union } from "../index.ts";
import { copyDefault } from "./copy-default.ts";
import { defaultCopier } from "./default-copier.ts";

const copyOf = <T>(value: T): T => copyDefault(value) as T;

test("a copied default keeps its classes, and shares no object with the original", () => {
  class Cart {
    readonly items = ["tea"];
    get size(): number {
      return this.items.length;
    }
  }
  class Tags extends Set<string> {}
  class Rows extends Array<number> {
    readonly total = 3;
  }
  const values = [
    new Cart(),
    new Tags(["a"]),
    Rows.of(1),
    Buffer.from("ab"),
    Int16Array.of(1, 2, 3).subarray(1),
    new ArrayBuffer(2),
    Object.create(null),
    JSON.parse('{ "__proto__": [], "constructor": 1 }'),
    runInNewContext("new Map([[1, [new Date(5)]]])"),
  ];
  const copies = copyOf(values);
  assert.deepEqual(copies, values);
  for (const [i, copy] of copies.entries()) assert.notEqual(copy, values[i]);
  copies[0].items.push("milk");
  assert.deepEqual([copies[0].size, values[0].size], [2, 1]);
});

test("a frozen default is shared only if nothing in it can change", () => {
  const constant = Object.freeze({ list: Object.freeze([1]) });
  assert.equal(copyOf(constant), constant);
  assert.equal(copyOf([constant])[0], constant);
  for (const part of [[], Object.freeze(new Map()), Object.freeze(new Date(0)), Uint8Array.of(1)]) {
    assert.notEqual(copyOf(Object.freeze({ part })).part, part);
  }
});

test("transferring the empty bytes of an omitted field does not affect later messages", () => {
  const File = struct({ data: implicit(bytes) });
  const { data } = File.decode(File.encode({}));
  structuredClone(data, { transfer: [data.buffer as ArrayBuffer] });
  assert.deepEqual([...File.decode(File.encode({})).data], []);
});

test("a cyclic default is copied with its cycle", () => {
  const root = { children: [] as object[] };
  root.children.push(root);
  const copy = copyOf(root);
  assert.ok(copy !== root && copy.children[0] === copy);
});

test("a default with private state is refused where it is declared, unless it is frozen or a function creates it", () => {
  const sources = [
    "class Native { #n = 5; read() { return this.#n; } }",
    "class Derived extends (class { #n = 5; read() { return this.#n; } }) {}",
    "class Compiled { constructor() { n.set(this, 5); } read() { return n.get(this); } }",
    "class Minified{constructor(){s(this,n,5)}read(){return g(this,n)}}",
    "class Arrow { n = 5; read = () => this.n; }",
  ];
  const helpers = "const n = new WeakMap(), s = (o, m, v) => m.set(o, v), g = (o, m) => m.get(o);";
  for (const source of sources) {
    const value = runInNewContext(`${helpers} new (${source})()`) as { read(): number };
    assert.throws(() => optional(any, { default: value }), /^TypeError: .* cannot be copied.*as a function/);
    const Row = struct({ x: optional(any, { default: Object.freeze(value) }) });
    assert.equal(Row.decode(Row.encode({})).x, value);
  }
  const url = new URL("http://localhost/");
  assert.throws(() => optional(any, { default: { hooks: [url] } }), /class URL cannot be copied/);
  assert.throws(() => union({ other: any }, { fallback: { type: "other", value: url } }), /class URL cannot be copied/);
  optional(any, { default: () => new URL(url) });
  copyOf(runInNewContext("new (class Row { constructor(data) { Object.assign(this, data); } })({ color: '#fff' })"));
});

test("copies of a default count against the decoder's memory limit", (t) => {
  t.after(() => (decodedSize.wordsLeft = Infinity));
  const Rows = array(struct({ id: u32, cells: optional(array(u32), { default: new Array(1000).fill(0) }) }));
  const message = Rows.encode(Array.from({ length: 1000 }, (_, id) => ({ id })));
  decodedSize.wordsLeft = 100_000;
  assert.throws(() => Rows.decode(message), { code: "limit" });
});

test("a flat default is inspected once, and its copies still follow later changes", (t) => {
  const [list, object]: [unknown[], Record<string, unknown>] = [[1], { a: 1, b: null }];
  const Row = struct({ list: optional(any, { default: list }), object: optional(any, { default: object }) });
  const read = () => Row.decode(Row.encode({})) as { list: typeof list; object: typeof object };
  const first = read();
  const { mock } = t.mock.method(Reflect, "ownKeys");
  const second = read();
  mock.restore();
  assert.equal(mock.callCount(), 0);
  assert.ok(first.list !== second.list && first.object !== second.object);
  const added = { deep: true };
  list.push(added);
  Object.assign(object, { added });
  assert.deepEqual(read(), { list, object });
  assert.ok(![...read().list, ...Object.values(read().object)].includes(added));
});

test("a flat default keeps its keys, its memory charge and later changes", (t) => {
  t.after(() => (decodedSize.wordsLeft = Infinity));
  for (const key of ["b", "__proto__", Symbol("b")]) {
    const object: Record<PropertyKey, unknown> = { a: 1, [key]: 2 };
    const copy = defaultCopier(object);
    assert.notEqual(copy(), copy());
    decodedSize.wordsLeft = 7;
    assert.throws(copy);
    decodedSize.wordsLeft = Infinity;
    for (const change of [() => (object[key] = 3), () => (object[key] = []), () => delete object[key]]) {
      change();
      assert.deepEqual(copy(), object);
      if (Array.isArray(object[key])) assert.notEqual((copy() as typeof object)[key], object[key]);
    }
    Object.assign(object, { other: 1 });
    assert.deepEqual(copy(), object);
  }
});
