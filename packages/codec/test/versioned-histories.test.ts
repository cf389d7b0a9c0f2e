import assert from "node:assert/strict";
import { test } from "node:test";
import { sampleSize } from "../../../tooling/sample.ts";
import { below, pick, type Random, seededRandom } from "../fuzz/support/random.ts";
import * as c from "../src/index.ts";

type Codec = c.CodecOf<c.Types>;
type Row = Record<string, unknown>;

/** A field of the model. Its `id` stays the same through all edits, and the codec never sees it. */
interface Field {
  readonly id: number;
  readonly name: string;
  readonly aliases: readonly string[];
  readonly type: Codec;
  readonly isComputed: boolean;
}

function shuffled<T>(random: Random, items: readonly T[]): T[] {
  const left = [...items];
  return items.flatMap(() => left.splice(below(random, left.length), 1));
}

/**
 * Thirteen versions, without the two edits that the manual lists as undetectable: no field gets a name that a removed
 * field had before it, and no two versions have the same list of names for different fields.
 */
function randomHistory(random: Random, reusesNames: boolean): Field[][] {
  const owners = new Map<string, number[]>();
  const history: Field[][] = [];
  let fields: Field[] = [];
  let count = 0;
  const nameFor = (id: number): string => {
    const freed = [...owners]
      .filter(([name]) => fields.every((field) => field.name !== name))
      .filter(([, ids]) => ids.every((owner) => fields.some((field) => field.id === owner)));
    const name = reusesNames && freed.length > 0 && below(random, 3) > 0 ? pick(random, freed)[0] : `n${count++}`;
    owners.set(name, [...(owners.get(name) ?? []), id]);
    return name;
  };
  const add = (): Field[] => {
    const id = count++;
    return [...fields, { id, name: nameFor(id), aliases: [], type: c.u16, isComputed: below(random, 2) === 0 }];
  };
  const change = (field: Field, to: Partial<Field>) => fields.map((one) => (one === field ? { ...one, ...to } : one));
  const rename = (field: Field): Field[] =>
    change(field, { name: nameFor(field.id), aliases: [...pick(random, [[], field.aliases]), field.name] });
  const remove = ({ id }: Field): Field[] => {
    const hasReusedName = [...owners.values()].some((ids) => ids.slice(0, -1).includes(id));
    return fields.filter((field) => field.id !== id || hasReusedName || fields.length === 1);
  };
  const edits: ((field: Field) => Field[])[] = [
    add,
    add,
    rename,
    rename,
    rename,
    rename,
    remove,
    (field) => change(field, { aliases: [] }),
    (field) => change(field, { type: c.u32 }),
    () => shuffled(random, fields),
  ];
  for (let i = 0; i < 2; i++) fields = add();
  history.push(fields);
  const column = (version: Field[], key: "id" | "name"): string => version.map((field) => field[key]).join();
  while (history.length <= 12) {
    const next = pick(random, edits)(pick(random, fields));
    const isLookalike = (old: Field[]): boolean =>
      column(old, "name") === column(next, "name") && column(old, "id") !== column(next, "id");
    if (!history.some(isLookalike)) history.push((fields = next));
  }
  return history;
}

/** The places where a struct can be: its codec and its value in a container, and the way back to the value. */
const containers: [(of: Codec) => Codec, (row: Row) => unknown, (value: never) => Row | undefined][] = [
  [(of) => of, (row) => row, (row) => row],
  [(of) => c.array(c.nullable(of)), (row) => [null, row], ([, row]: Row[]) => row],
  [(of) => c.tuple([c.array(of), of]), (row) => [[], row], ([, row]: Row[]) => row],
  [(of) => c.set(of), (row) => new Set([row]), ([row]: Set<Row>) => row],
  [(of) => c.record(of), (row) => ({ row }), ({ row }: { row: Row }) => row],
  [(of) => c.map(c.u8, of), (row) => new Map([[1, row]]), (map: Map<number, Row>) => map.get(1)],
  [(of) => c.union({ a: c.u8, b: of }), (value) => ({ type: "b", value }), ({ value }: { value: Row }) => value],
  [
    (of) => {
      const List: Codec = c.struct({ next: c.optional(c.lazy(() => List)), row: c.optional(of) });
      return List;
    },
    (row) => ({ next: { row } }),
    ({ next }: { next: { row: Row } }) => next.row,
  ],
];

/** Stores a record with each version, and reads the records so far with every fourth. Returns the values compared. */
function checkHistory(
  seed: number,
  reusesNames: boolean,
  order: <T>(random: Random, list: T[], current: T) => T[],
  oldest = 0,
): number {
  const random = seededRandom(seed);
  const [contain, wrap, unwrap] = pick(random, containers);
  const records: { codec: Codec; bytes: Uint8Array; values: Map<number, number | undefined> }[] = [];
  const computed = new Map<number, number>();
  let [serial, compared] = [0, 0];
  for (const [version, fields] of randomHistory(random, reusesNames).slice(oldest).entries()) {
    const byName = <T>(get: (field: Field) => T) => Object.fromEntries(fields.map((one) => [one.name, get(one)]));
    const members = byName(({ id, type, isComputed }) =>
      isComputed ? c.optional(type, { default: () => computed.set(id, ++serial).get(id) }) : c.optional(type),
    );
    const codec = contain(c.struct(members, { aliases: byName(({ aliases }) => aliases) }));
    const earlier = order(
      random,
      records.map((record) => pick(random, [record.codec, record.codec.schema])),
      codec,
    );
    const row = byName(() => pick(random, [undefined, ++serial]));
    computed.clear();
    const bytes = c.versioned(codec).encode(wrap(Object.freeze(row)));
    records.push({ codec, bytes, values: new Map(fields.map(({ id, name }) => [id, row[name] ?? computed.get(id)])) });
    if (version % 4 !== 0) continue;
    const { decode } = c.versioned(codec, { earlier });
    for (const [i, { bytes, values }] of [...records.entries(), ...records.entries()]) {
      computed.clear();
      const read = unwrap(decode(bytes) as never);
      for (const { id, name } of fields) {
        const expected = (values.has(id) ? values : computed).get(id);
        assert.equal(read?.[name], expected, `seed ${seed}: version ${version} reads ${name} of version ${i}`);
        compared++;
      }
    }
  }
  return compared;
}

test("after a dozen edits that reuse names, each read of each version's record gives the stored values", (t) => {
  t.mock.method(process, "emitWarning", () => undefined);
  for (let seed = 1; seed <= sampleSize(60); seed++) assert.ok(checkHistory(seed, true, (_, list) => list) > 50);
});

test("a list that is oldest first and ends with the current version is never ambiguous", (t) => {
  const { mock } = t.mock.method(process, "emitWarning", () => undefined);
  for (let seed = 61; seed <= 60 + sampleSize(40); seed++)
    assert.ok(checkHistory(seed, true, (_, list, own) => [...list, own]) > 50);
  assert.equal(mock.callCount(), 0);
});

test("the earlier versions may also be listed newest first", () => {
  for (let seed = 1; seed <= sampleSize(20); seed++)
    assert.ok(checkHistory(seed, true, (_, list) => list.reverse()) > 50);
});

test("the oldest versions may be dropped from the list, although aliases still refer to them", () => {
  for (let seed = 1; seed <= sampleSize(40); seed++) assert.ok(checkHistory(seed, true, (_, list) => list, 8) > 10);
});

test("if no name is reused, the order of the earlier versions does not matter", () => {
  for (let seed = 1; seed <= sampleSize(30); seed++) assert.ok(checkHistory(seed, false, shuffled) > 50);
});

test("in a rolling deployment, the current version reads the next one and all earlier ones, or warns", (t) => {
  const { mock } = t.mock.method(process, "emitWarning", () => undefined);
  let exact = 0;
  for (let seed = 1; seed <= sampleSize(150); seed++) {
    // Each warning is emitted once, so each history has its own names.
    const history = randomHistory(seededRandom(seed), true)
      .slice(0, 3 + (seed % 11))
      .map((fields) => fields.map((field) => withSuffix(field, `_${seed}`)));
    const [fields, next] = history.slice(-2) as [Field[], Field[]];
    const nextName = ({ id }: Field): string[] => next.filter((field) => field.id === id).map(({ name }) => name);
    const current = fields.map((field) => ({
      ...field,
      aliases: [...new Set([...field.aliases, ...nextName(field)])].filter((alias) => alias !== field.name),
    }));
    const listed = [...history.slice(0, -2), next];
    const codecOf = (version: Field[]): Codec =>
      structOf(version.map(({ name, aliases }) => [name, ...aliases].join("<")).join(" "), c.u32);
    const rowOf = (version: Field[]): Row => Object.fromEntries(version.map(({ name, id }) => [name, id]));
    mock.resetCalls();
    const { decode } = c.versioned(codecOf(current), { earlier: listed.map(codecOf) });
    if (mock.callCount() > 0) continue;
    for (const version of listed) {
      const shared = current.filter(({ id }) => version.some((field) => field.id === id));
      assert.deepEqual(decode(c.versioned(codecOf(version)).encode(rowOf(version))), rowOf(shared), `seed ${seed}`);
    }
    exact++;
  }
  assert.ok(exact > sampleSize(135), `only ${exact} deployments had no warning`);
});

function withSuffix(field: Field, suffix: string): Field {
  return { ...field, name: field.name + suffix, aliases: field.aliases.map((alias) => alias + suffix) };
}

/** A struct of optional strings. `phone<tel` is the field `phone` with the alias `tel`. */
function structOf(text: string, type: Codec = c.string): Codec {
  const fields = text.split(" ").map((field) => field.split("<") as [string, ...string[]]);
  const aliases = Object.fromEntries(fields.map(([name, ...others]) => [name, others]));
  return c.struct(Object.fromEntries(fields.map(([name]) => [name, c.optional(type)])), { aliases });
}

function readFirst(versions: readonly Codec[], value: unknown, earlier = versions.slice(0, -1)): unknown {
  return c.versioned(versions.at(-1) as Codec, { earlier }).decode(c.versioned(versions[0] as Codec).encode(value));
}

test("a reused name does not get the value of the field that was renamed, in either order of the list", (t) => {
  t.mock.method(process, "emitWarning", () => undefined);
  for (const history of [
    ["tel", "phone<tel", "mobile<phone tel"],
    ["tel", "phone<tel", "mobile<phone phone"],
    ["tel", "mobile<tel", "mobile tel", "mobile fax<tel"],
  ]) {
    const versions = history.map((text) => structOf(text));
    for (const earlier of [versions.slice(0, -1), versions.slice(0, -1).reverse()])
      assert.deepEqual(readFirst(versions, { tel: "555" }, earlier), { mobile: "555" }, String(history));
  }
  const removed = ["tel", "phone<tel", "id", "id phone"].map((text) => structOf(text));
  assert.deepEqual(readFirst(removed, { tel: "555" }), {});
});

test("a reused name does not get the value of a field that was renamed and then removed", () => {
  const versions = ["tel", "phone<tel", "phone tel", "id tel"].map((text) => structOf(text));
  assert.deepEqual(readFirst(versions, { tel: "555" }), {});
});

test("the reverse aliases and the future version of a rolling deployment do not disturb the order", () => {
  const versions = ["tel<phone", "phone<tel", "phone tel id", "phone tel"].map((text) => structOf(text));
  assert.deepEqual(readFirst(versions, { tel: "555" }), { phone: "555" });
});

test("the oldest records keep their values during the rolling deployment of a third rename", () => {
  const versions = ["tel", "phone<tel", "cell<mobile", "mobile<phone<cell"].map((text) => structOf(text));
  for (const earlier of permutations(versions.slice(0, -1)))
    assert.deepEqual(readFirst(versions, { tel: "555" }, earlier), { mobile: "555" });
});

function permutations<T>(items: readonly T[]): T[][] {
  if (items.length === 0) return [[]];
  return items.flatMap((item) => permutations(items.filter((one) => one !== item)).map((rest) => [item, ...rest]));
}

test("a rename and the reuse of the old name are followed in every order of the list", (t) => {
  const { mock } = t.mock.method(process, "emitWarning", () => undefined);
  const versions = ["sms", "cell<sms", "cell<sms sms", "mobile<cell sms"].map((text) => structOf(text));
  readFirst(versions, {});
  readFirst(versions, {}, versions.slice(0, -1).reverse());
  assert.equal(mock.callCount(), 0);
  for (const earlier of permutations(versions.slice(0, -1))) {
    assert.deepEqual(readFirst(versions, { sms: "1" }, earlier), { mobile: "1" });
    assert.deepEqual(readFirst(versions.slice(2), { cell: "1", sms: "2" }, earlier), { mobile: "1", sms: "2" });
  }
  assert.match(String(mock.calls[0]?.arguments[0]), /is ambiguous.*oldest first/, "a guessed order gives a warning");
});

test("a field that replaces another, after both were declared, keeps its own value and inherits the older ones", () => {
  for (const history of [
    ["tel", "tel phone", "phone<tel"],
    ["tel", "tel phone<tel", "phone<tel"],
    ["tel", "tel phone", "phone<tel", "mobile<phone"],
    ["tel", "tel phone", "phone<tel", "cell<phone", "cell<phone mobile", "mobile<cell"],
    ["tel", "tel phone<tel", "phone<tel", "phone<tel mobile<phone", "mobile<phone"],
  ]) {
    const versions = history.map((text) => structOf(text));
    const name = history.length === 3 ? "phone" : "mobile";
    const earlier = versions.slice(0, -1);
    assert.deepEqual(readFirst(versions, { tel: "old" }), { [name]: "old" }, String(history));
    assert.deepEqual(readFirst(versions.slice(1), { tel: "old", phone: "new" }, earlier), { [name]: "new" });
  }
});

test("a replacement that takes over the aliases of the replaced field keeps its own value", (t) => {
  t.mock.method(process, "emitWarning", () => undefined);
  const history = ["tel<phone", "phone<tel", "phone<tel mobile", "mobile<phone<tel<cell", "cell<mobile<phone<tel"];
  const versions = history.map((text) => structOf(text));
  const read = (version: number, row: Row) => readFirst(versions.slice(version), row, versions.slice(0, -1));
  assert.deepEqual(read(2, { phone: "old", mobile: "new" }), { cell: "new" });
  assert.deepEqual(read(2, { mobile: "new" }), { cell: "new" });
  assert.deepEqual(read(1, { phone: "old" }), { cell: "old" });
  assert.deepEqual(read(0, { tel: "old" }), { cell: "old" });
});

test("a field that was never freed keeps its value, with a warning, if another takes its name as an alias", (t) => {
  const { mock } = t.mock.method(process, "emitWarning", () => undefined);
  const [first, between, last] = [structOf("fax"), structOf("line<fax"), structOf("line<fax fax")];
  assert.deepEqual(readFirst([first, between, last, last], { fax: "555" }), { line: "555" });
  assert.equal(mock.callCount(), 0);
  assert.deepEqual(readFirst([first, last], { fax: "555" }), { fax: "555" });
  assert.match(String(mock.calls[0]?.arguments[0]), /"fax" is ambiguous.*only after a version without it/);
});

test("a list that may be a reuse or the end of a replacement warns, until the current version has its place in it", (t) => {
  const { mock } = t.mock.method(process, "emitWarning", () => undefined);
  const [first, both, replaced] = [structOf("zip"), structOf("zip code"), structOf("code<zip")];
  assert.deepEqual(readFirst([first, both], { zip: "1" }, [first, both, replaced]), { zip: "1" });
  assert.deepEqual(readFirst([first, both], { zip: "1" }, [first, replaced, both]), { code: "1" });
  assert.equal(mock.callCount(), 0);
  assert.deepEqual(readFirst([first, both], { zip: "1" }, [first, replaced]), { zip: "1" });
  assert.match(String(mock.calls[0]?.arguments[0]), /"zip" is ambiguous.*including the current one/);
});

test("a renamed field that keeps all its aliases continues the field that had them", () => {
  const versions = ["a b", "a c<b", "d<a c<b b", "d<a e<c<b c", "d<a e<c<b"].map((text) => structOf(text));
  assert.deepEqual(readFirst(versions, { a: "1", b: "2" }), { d: "1", e: "2" });
  assert.deepEqual(readFirst(versions.slice(2), { c: "2", b: "3" }, versions.slice(0, -1)), { e: "2" });
});

test("a field that is removed and declared again gets its old values back, as after a rollback", () => {
  const versions = ["tel", "id", "id tel"].map((text) => structOf(text));
  assert.deepEqual(readFirst(versions, { tel: "555" }), { tel: "555" });
});

test("two fields can swap their names, and an alias that two fields share counts for the first", (t) => {
  t.mock.method(process, "emitWarning", () => undefined);
  assert.deepEqual(readFirst([structOf("a b"), structOf("b<a a<b")], { a: "1", b: "2" }), { b: "1", a: "2" });
  assert.deepEqual(readFirst([structOf("a"), structOf("x<a y<a")], { a: "1" }), { x: "1" });
});

test("required fields are followed inside renamed fields, and each use of a shared struct has its own history", () => {
  const Shared = structOf("a");
  const versions = [
    c.struct({ x: Shared, other: Shared }),
    c.struct({ y: structOf("b<a"), other: structOf("d<a") }, { aliases: { y: ["x"] } }),
    c.struct({ z: c.nullable(structOf("c<b")), other: structOf("d c") }, { aliases: { z: ["y"] } }),
  ];
  assert.deepEqual(readFirst(versions, { x: { a: "1" }, other: { a: "2" } }), { z: { c: "1" }, other: { d: "2" } });
});

test("a version stays readable, with a warning, if a field that was renamed twice has an incompatible type", (t) => {
  const { mock } = t.mock.method(process, "emitWarning", () => undefined);
  assert.deepEqual(readFirst([structOf("a", c.u8), structOf("b<a"), structOf("c<b")], { a: 1 }), {});
  assert.match(String(mock.calls[0]?.arguments[0]), /earlier\[0\].*c: writer has u8, reader wants string/);
});

test("two versions with one fingerprint, whose fields have exchanged names, give a warning", (t) => {
  const { mock } = t.mock.method(process, "emitWarning", () => undefined);
  c.versioned(structOf("a<b"), { earlier: [structOf("a"), structOf("b<a")] });
  assert.equal(mock.callCount(), 0);
  c.versioned(structOf("a b<x"), { earlier: ["a b", "x<a b", "x a<b"].map((text) => structOf(text)) });
  assert.match(String(mock.calls[0]?.arguments[0]), /earlier\[0\].*same fingerprint/);
});

test("two earlier versions with one fingerprint and different fields are read by the current schema alone", (t) => {
  const { mock } = t.mock.method(process, "emitWarning", () => undefined);
  const versions = ["a", "b<a", "b a", "a", "c<a"].map((text) => structOf(text));
  assert.deepEqual(readFirst(versions.slice(3), { a: "1" }, versions.slice(0, -1)), { c: "1" });
  assert.match(String(mock.calls.at(-1)?.arguments[0]), /earlier\[3\] and earlier\[0\] have the same fingerprint/);
});

test("if a name is reused and no order fits, versioned warns, and reads by the current schema alone", (t) => {
  const { mock } = t.mock.method(process, "emitWarning", () => undefined);
  const versions = ["a id", "x<a id", "y<a id", "x y id"].map((text) => structOf(text));
  assert.deepEqual(readFirst(versions, { a: "1", id: "2" }), { id: "2" });
  assert.match(String(mock.calls[0]?.arguments[0]), /field "x" is ambiguous.*oldest first/);
});

test("constant and implicit defaults are not stored, nor are results that their type cannot hold", (t) => {
  const { mock } = t.mock.method(process, "emitWarning", () => undefined);
  const Job = c.struct({
    id: c.optional(c.u8, { default: () => 7 }),
    tries: c.optional(c.u8, { default: 3 }),
    tags: c.implicit(c.array(c.string)),
    timeLimit: c.optional(c.u32, { default: () => Infinity }),
  });
  assert.deepEqual(
    [
      ...c
        .versioned(Job)
        .encode({ id: null as never })
        .subarray(10),
    ],
    [...Job.encode({ id: 7 })],
  );
  assert.match(String(mock.calls[0]?.arguments[0]), /default of "timeLimit"/);
});

test("computed defaults hide no invalid value, and lose no inherited getter", () => {
  const Tree: Codec = c.message({
    id: c.optional(c.u8, { default: () => 7 }),
    children: c.optional(c.array(c.lazy(() => Tree))),
  });
  const { encode, decode } = c.versioned(Tree);
  const cycle = { children: [] as unknown[] };
  cycle.children.push(cycle, cycle);
  assert.throws(() => encode(cycle), { code: "cycle" });
  for (const invalid of [[], new Map(), Promise.resolve({}), { misspelt: 1 }, { children: [1] }])
    assert.throws(() => encode(invalid), { code: "type" });
  const entity: unknown = Object.create({
    get children() {
      return [{}];
    },
  });
  assert.deepEqual(decode(encode(entity)), { id: 7, children: [{ id: 7 }] });
});

test("the computed defaults that a computed default omits are stored too, and recursive ones end", () => {
  let serial = 0;
  const Meta: Codec = c.struct({
    id: c.optional(c.u8, { default: () => ++serial }),
    parent: c.optional(
      c.lazy(() => Meta),
      { default: () => ({}) },
    ),
  });
  const { encode, decode } = c.versioned(Meta);
  const bytes = encode({});
  for (let i = 0; i < 2; i++) assert.deepEqual(decode(bytes), { id: 1, parent: { id: 2, parent: {} } });
});
