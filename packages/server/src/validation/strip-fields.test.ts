import assert from "node:assert/strict";
import { randomUUID } from "node:crypto";
import { test } from "node:test";
import { inspect } from "node:util";
import { service, unary } from "@pipit/core";
import { asReceived, validatorOf } from "@pipit/core/internal";
import { exactAny, requireSync } from "@pipit/codec/internal";
import * as v from "valibot";
import { z } from "zod";
import { stripFields } from "./strip-fields.ts";

const { get } = service("test.Any", { get: unary(z.any(), z.any()) }).methods;
const receive = (value: unknown): unknown => asReceived(get, "response", value);

/** Returns what the receiver decodes, and how often the schema ran. */
function send(schema: object, message: unknown): { readonly sent: unknown; readonly runs: number } {
  let runs = 0;
  const validate = (value: unknown): unknown => {
    runs++;
    const result = requireSync(validatorOf(schema)?.validate(value) ?? { value });
    if (result.issues !== undefined) throw new Error("invalid");
    return result.value;
  };
  const before = inspect(message, { depth: 10 });
  const sent = receive(stripFields(message, { receive, validate }));
  assert.equal(inspect(message, { depth: 10 }), before);
  return { sent, runs };
}

class Row {
  name = "Ada";
  hash = "x";
}

class Money {
  readonly #cents: number;
  constructor(cents: number) {
    this.#cents = cents;
  }
  get cents(): number {
    return this.#cents;
  }
}

let ticks = 0;
const Name = z.object({ name: z.string() });
const VName = v.object({ name: v.string() });
const Admin = z.object({ hash: z.string(), level: z.number() });
const row = { name: "Ada", hash: "x" };
const name = { name: "Ada" };
const nested = (item: unknown): unknown => ({
  list: [item],
  record: { key: item },
  map: new Map([[1, item]]),
  keys: new Map([[item, 1]]),
  set: new Set([item]),
});

const cases: Readonly<Record<string, readonly [schema: object, message: unknown, sent: unknown]>> = {
  "collections of Zod": [
    z.object({
      list: z.array(Name),
      record: z.record(z.string(), Name),
      map: z.map(z.number(), Name),
      keys: z.map(Name, z.number()),
      set: z.set(Name),
    }),
    nested(row),
    nested(name),
  ],
  "collections of Valibot": [
    v.object({
      list: v.array(VName),
      record: v.record(v.string(), VName),
      map: v.map(v.number(), VName),
      keys: v.map(VName, v.number()),
      set: v.set(VName),
    }),
    nested(new Row()),
    nested(name),
  ],
  "a toJSON": [
    z.array(Name),
    [
      new (class {
        toJSON = () => row;
      })(),
    ],
    [name],
  ],
  "dates and bytes": [
    z.object({ at: z.date(), data: z.instanceof(Uint8Array) }),
    { at: new Date(5000), data: Buffer.from("a"), hash: "x" },
    { at: new Date(5000), data: Uint8Array.of(97) },
  ],
  "a copied object whose output has a regular expression": [
    z.preprocess(
      (value) => ({ ...(value as object) }),
      z.object({ name: z.string().transform((text) => RegExp(text)) }),
    ),
    row,
    name,
  ],
  "an empty object": [z.object({}), row, {}],
  "a union whose other member reads the field": [
    z.array(z.union([Admin, Name])),
    [row, { ...row, level: 1 }],
    [name, { hash: "x", level: 1 }],
  ],
  "a union of Valibot": [v.union([v.object({ hash: v.string(), level: v.number() }), VName]), row, name],
  "an intersection": [Name.and(z.object({ id: z.number() })), { ...row, id: 1 }, { ...name, id: 1 }],
  "loose objects": [z.looseObject({ user: Name }), { user: row, more: row }, { user: name, more: row }],
  "unknown values": [z.object({ data: z.unknown() }), { data: row, hash: "x" }, { data: row }],
  "a renamed optional field": [
    z.object({ name: z.string().optional() }).transform((user) => ({ title: user.name })),
    row,
    name,
  ],
  "objects under a renamed field": [
    z.object({ users: z.array(z.union([Admin, Name])) }).transform(({ users }) => ({ items: users })),
    { users: [row], hash: "x" },
    { users: [name] },
  ],
  "a transform to a string": [Name.transform((user) => user.name), row, name],
  "a transform that omits a field": [z.looseObject({}).transform(({ hash: _hash, ...rest }) => rest), row, name],
  "a transform that deletes a field of its input": [z.any().transform((user) => (delete user.hash, user)), row, name],
  "a transform that overwrites a field": [Name.transform((user) => ({ ...user, hash: "***" })), row, name],
  "a transform that clones": [z.preprocess((user) => structuredClone(user), Name), row, name],
  "a transform that clones and renames": [
    z.preprocess((user) => structuredClone(user), z.object({ name: z.string().optional() }).transform(Object.values)),
    row,
    name,
  ],
  "a field that one object needs and another does not": [
    z.object({
      users: z.array(z.union([Admin, Name])),
      login: z.object({ hash: z.string().optional() }).transform(({ hash }) => ({ digest: hash })),
    }),
    { users: [row], login: row },
    { users: [name], login: { hash: "x" } },
  ],
  "a random value beside an object that is not read": [
    z.object({ user: z.object({}) }).transform(() => randomUUID()),
    { user: row },
    { user: {} },
  ],
  "a transform that counts keys": [z.any().transform((user) => Object.keys(user).length), row, row],
  "a transform that tests for a field": [z.any().transform((user) => "hash" in user), row, { hash: "x" }],
  "a transform that tests for an own field": [
    z.any().transform((user) => Object.hasOwn(user, "hash")),
    row,
    { hash: "x" },
  ],
  "a transform that tests for keys": [z.any().transform((user) => Reflect.ownKeys(user).length), row, row],
  "a transform whose output has a cycle": [
    Name.transform((user) => Object.assign(user, { self: user, hash: "***" })),
    row,
    name,
  ],
  "a transform whose output has a getter": [
    z.object({ user: Name }).transform(({ user }) => Object.defineProperty({ ...user }, "user", { get: () => user })),
    { user: row },
    { user: name },
  ],
  "a closure that keeps a nested object": [
    z.object({ user: z.any() }).transform(({ user }) => ({ load: () => user })),
    { user: row, hash: "x" },
    { user: row },
  ],
  "a toJSON that returns a Map": [
    z.object({ users: z.map(z.number(), Name) }),
    { users: { toJSON: () => new Map([[1, row]]) } },
    { users: new Map([[1, name]]) },
  ],
  "a transform to private fields": [
    z.object({ cents: z.number().default(0) }).transform(({ cents }) => new Money(cents)),
    { cents: 5, hash: "x" },
    { cents: 5 },
  ],
  "a transform that keeps its input in a closure": [z.any().transform((user) => () => user), row, row],
  "a random value derived from an optional field": [
    z.object({ name: z.string().optional() }).transform((user) => ({ id: `${user.name}${randomUUID()}` })),
    row,
    name,
  ],
  "a default that is not applied": [z.object({ name: z.string().default("Bob") }), row, name],
  "a random default": [z.union([Admin, Name.extend({ id: z.string().default(randomUUID) })]), row, name],
  "a default of a clock that ticks between runs": [
    z.union([Admin, Name.extend({ at: z.number().default(() => ticks++ >> 1) })]),
    row,
    name,
  ],
  "a field named __proto__": [Name, JSON.parse('{"name":"Ada","__proto__":{"hash":"x"}}'), name],
};

for (const [what, [schema, message, sent]] of Object.entries(cases)) {
  test(`only the fields that matter are sent: ${what}`, () => assert.deepEqual(send(schema, message).sent, sent));
}

test("a message without extra fields is validated once, and one with extra fields twice", () => {
  assert.equal(send(z.array(Name), [row, row]).runs, 2);
  assert.equal(send(z.array(Name), [name, name]).runs, 1);
});

test("the number of validations does not grow with the message", () => {
  const Renamed = z.object({ name: z.string().optional() }).transform((user) => ({ title: user.name }));
  const record = (item: unknown, size: number): unknown =>
    Object.fromEntries(Array.from({ length: size }, (_, i) => [`key${i}`, item]));
  const Users = z.record(z.string(), Renamed);
  assert.deepEqual(send(Users, record(row, 2000)), { sent: record(name, 2000), runs: 4 });
  // Every key is needed, and can only be tried by itself.
  const { sent, runs } = send(Users.transform(Object.entries), record(row, 1000));
  assert.deepEqual(sent, record(name, 1000));
  assert.ok(runs <= 3 + 2 * 32, `${runs} runs`);
});

/** An entity as ORMs make them: its posts refer back to it, and it has members that are not data. */
function entity(): object {
  const user = Object.assign(new Row(), {
    posts: [] as object[],
    team: Promise.resolve(),
    save() {},
    at: new Date(NaN),
  });
  user.posts.push({ title: "a", author: user }, { title: "b", author: user });
  return user;
}

const Posts = z.array(z.object({ title: z.string(), author: Name }));
const posts = ["a", "b"].map((title) => ({ title, author: name }));
const unsendable: Readonly<Record<string, readonly [schema: object, message: unknown, sent: unknown]>> = {
  "an entity": [Name, entity(), name],
  "an entity in Valibot": [VName, entity(), name],
  "a back reference that the schema reads": [Name.extend({ posts: Posts }), entity(), { ...name, posts }],
  "a renamed field": [z.object({ posts: Posts }).transform((user) => ({ items: user.posts })), entity(), { posts }],
  "a union whose other member reads a secret": [z.union([Admin, Name]), entity(), name],
  "a schema that copies its input": [z.preprocess((user) => ({ ...(user as object) }), Name), entity(), name],
  "a random default": [Name.extend({ id: z.string().default(randomUUID) }), entity(), name],
  "a toJSON": [z.object({ user: Name }), { user: { toJSON: entity } }, { user: name }],
  collections: [cases["collections of Zod"]?.[0] as object, nested(entity()), nested(name)],
  "a getter that throws": [
    Name,
    Object.defineProperty({ ...row }, "team", { enumerable: true, get: () => assert.fail() }),
    name,
  ],
};

for (const [what, [schema, message, sent]] of Object.entries(unsendable)) {
  test(`a stripped field need not be encodable: ${what}`, () => assert.deepEqual(send(schema, message).sent, sent));
}

test("a field that the schema keeps and that cannot be encoded is an error, even if it is optional", () => {
  assert.throws(() => send(Name.extend({ posts: z.unknown().optional() }), entity()), /contains itself/);
  assert.throws(
    () => send(Name.extend({ save: z.unknown().optional() }), entity()),
    /\$\.save: expected a serializable/,
  );
  assert.throws(() => send(z.looseObject({}), entity()), /contains itself/);
  assert.throws(() => send(Admin, entity()), /invalid/);
  const Renamed = z.object({ name: z.string().optional() }).transform((user) => ({ title: user.name }));
  const Copied = z.preprocess((user) => ({ ...(user as object) }), Renamed);
  assert.throws(() => send(Copied, entity()), /expected a serializable/);
});

test("a small message gets more trials than a large one, which keeps the fields that remain undecided", () => {
  /** Reads every field, and needs all but the last. */
  const Sum = z.looseObject({}).transform(({ hash: _hash, ...terms }) => Object.values(terms).flat().length);
  for (const [termCount, length, isStripped] of [
    [90, 1, true],
    [91, 1, false],
    [15, 100, true],
    [16, 100, false],
  ] as const) {
    const terms = Array.from({ length: termCount }, (_, i) => [`term${i}`, Array<number>(length).fill(0)] as const);
    const { sent } = send(Sum, { ...Object.fromEntries(terms), hash: "x" });
    assert.equal(!Object.hasOwn(sent as object, "hash"), isStripped, `${termCount} of ${length}`);
  }
});

test("a field that the format adds is not sent, and one that it renames stays", () => {
  const Titled = z.object({ name: z.string(), rank: z.number() }).transform((user) => `${user.rank} ${user.name}`);
  const receive = (message: unknown): unknown => {
    const { fullName = "", ...rest } = message as { readonly fullName?: string };
    return { rank: 0, name: fullName, ...rest };
  };
  const sent = stripFields({ fullName: "Ada", hash: "x" }, { receive, validate: (value) => Titled.parse(value) });
  assert.deepEqual(sent, { fullName: "Ada" });
});

test("an entity is copied only if it loses a field", () => {
  const admin = Object.assign(new Row(), { level: 1 });
  const User = z.union([Admin.extend({ name: z.string() }), Name]);
  const Users = z.object({ list: z.array(User), set: z.set(User), map: z.map(z.string(), User), n: z.coerce.string() });
  const message = (user: object): object => {
    const list = [admin, user];
    return { list, set: new Set(list), map: new Map(Object.entries({ b: admin, a: user })), n: 1 };
  };
  assert.deepEqual(stripFields(message(row), { receive, validate: (value) => Users.parse(value) }), message(name));
});

test("the error for an object that became text has the path of that object alone", () => {
  const Prices = z.object({ seller: Name, price: z.coerce.string() });
  assert.throws(() => send(Prices, { seller: name, price: {} }), /^TypeError: \$\.price: /);
});

test("a schema that follows a cycle fails with the encoder's error", () => {
  const Endless: z.ZodType = z.object({ posts: z.array(z.object({ author: z.lazy(() => Endless) })) });
  assert.throws(() => send(Endless, entity()), /contains itself/);
});

test("a field that is never read is stripped beside a small bigint, whichever form of it the schema takes", () => {
  const receive = (value: unknown): unknown => exactAny.decode(exactAny.encode(value));
  for (const id of [z.bigint(), z.number()]) {
    const validator = validatorOf(z.object({ id }).transform(() => randomUUID())) ?? assert.fail();
    const validate = (value: unknown): unknown => {
      const result = requireSync(validator.validate(value));
      return result.issues === undefined ? result.value : assert.fail();
    };
    assert.deepEqual(stripFields({ id: 7n, hash: "x" }, { receive, validate }), { id: 7n });
  }
});
