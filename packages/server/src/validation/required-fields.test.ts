import assert from "node:assert/strict";
import { test } from "node:test";
import { setImmediate as nextTurn } from "node:timers/promises";
import { requireSync } from "@pipit/codec/internal";
import { service, unary } from "@pipit/core";
import { asReceived, validatorOf } from "@pipit/core/internal";
import * as v from "valibot";
import { z } from "zod";
import { z as z3 } from "zod/v3";
import { IssuesError, withRequiredFields } from "./required-fields.ts";
import { stripFields } from "./strip-fields.ts";

const { get } = service("test.Any", { get: unary(z.any(), z.any()) }).methods;
const receive = (value: unknown): unknown => asReceived(get, "response", value);

/** Returns what the receiver decodes. Appends to `revealed` the fields that the server would warn of. */
function send(schema: object, message: unknown, revealed: string[] = []): unknown {
  const validate = (value: unknown): unknown => {
    const result = requireSync(validatorOf(schema)?.validate(value) ?? { value });
    if (result.issues !== undefined) throw new IssuesError(result.issues);
    return result.value;
  };
  const strip = (value: unknown): unknown => stripFields(value, { receive, validate });
  return receive(withRequiredFields(message, strip, (name) => void revealed.push(name)));
}

/** Asserts that the message is rejected with the path of a hidden field, and the remedy. */
function assertHidden(schema: object, message: unknown, path: string): void {
  assert.throws(
    () => send(schema, message),
    ({ message: text }: Error) => text.includes(`toJSON lacks ${path},`) && text.includes("return a plain object"),
  );
}

const text = z.string();
const email = "ann@example.com";
const fieldOf = (key: string) => z.object({ [key]: text });
const childWith = (key: string) => z.object({ child: fieldOf(key) });
const parentOf = <T>(child: T, convert: (child: T) => unknown) => ({
  child,
  toJSON: () => ({ child: convert(child) }),
});

/** Like a document of Mongoose, with columns and virtuals that are getters. */
class User {
  readonly #row = { _id: 7, name: "Ann", email, avatar: null };
  get _id(): number {
    return this.#row._id;
  }
  get id(): string {
    return String(this._id);
  }
  get email(): string {
    return this.#row.email;
  }
  get hash(): string {
    return "secret";
  }
  get team(): string {
    throw new Error("The relation is not loaded");
  }
  toJSON(): object {
    return { ...this.#row };
  }
}

/** Has no `toJSON`, and no field that an encoder sees. */
class Person {
  get name(): string {
    return "Ann";
  }
  get nick(): string {
    return "A";
  }
  get friend(): Person {
    return new Person();
  }
  get team(): string {
    throw new Error("The relation is not loaded");
  }
}

const user = new User();

test("a child whose parent only leaves fields out gets every required field", () => {
  const parent = parentOf(user, () => ({ name: "Ann" }));
  const Child = z.object({ id: text, email: text });
  assert.deepEqual(send(z.object({ child: Child }), parent), { child: { id: "7", email } });
});

test("a null from a child's own toJSON is no change by its parent", () => {
  const child = { name: "Ann", phone: "06", email, toJSON: () => ({ name: "Ann", phone: null, note: null }) };
  const parent = parentOf(child, () => child.toJSON());
  assert.deepEqual(send(childWith("email"), parent), { child: { email } });
});

test("a complete copy of a child without values gets its getters", () => {
  const parent = parentOf(new Person(), () => ({}));
  assert.deepEqual(send(childWith("nick"), parent), { child: { nick: "A" } });
});

const changes: Readonly<Record<string, object>> = {
  "overwrites a value": { _id: 7, name: "A." },
  "adds a value": { name: "Ann", rank: 1 },
  "adds a value whose getter throws": { name: "Ann", team: null },
};

for (const [change, form] of Object.entries(changes)) {
  test(`a child whose parent ${change} gets only getters that its own toJSON lacks too`, () => {
    const parent = parentOf(user, () => form);
    assert.deepEqual(send(childWith("id"), parent), { child: { id: "7" } });
    assertHidden(childWith("email"), parent, "$.child.email");
  });
}

test("a changed child does not get its own field that its toJSON omits", () => {
  const child = { name: "Ann", hash: "secret", toJSON: () => ({ name: "Ann" }) };
  assertHidden(
    childWith("hash"),
    parentOf(child, () => ({ name: "Ann", rank: 1 })),
    "$.child.hash",
  );
});

const replacements: Readonly<Record<string, object>> = {
  "has another _id": { _id: 0, name: "Ann" },
  "has none of its values": { name: "Anonymous" },
  "shares only a null": { name: "Anonymous", avatar: null },
  "is empty": {},
};

for (const [trait, form] of Object.entries(replacements)) {
  test(`an object that ${trait} gets nothing of the child that it replaces`, () => {
    const parent = parentOf(user, () => form);
    for (const key of ["id", "email", "hash"]) assertHidden(childWith(key), parent, `$.child.${key}`);
  });
}

test("an object inside a replacement gets nothing either", () => {
  const child = { _id: 7, home: { city: "Lyon", street: "secret" } };
  const parent = parentOf(child, () => ({ _id: 0, home: { city: "Lyon" } }));
  assertHidden(z.object({ child: z.object({ home: fieldOf("street") }) }), parent, "$.child.home.street");
});

test("a replacement that is an entity gets its own getters", () => {
  const parent = parentOf({ nick: "secret" }, () => new Person());
  assert.deepEqual(send(childWith("nick"), parent), { child: { nick: "A" } });
});

test("a child may be a deep clone with a back reference", () => {
  const child = { name: "Ann", email, self: {} };
  child.self = child;
  const parent = parentOf(child, () => Object.assign(structuredClone(child), { email: undefined }));
  assert.deepEqual(send(childWith("email"), parent), { child: { email } });
});

/** Computes its fields, so an encoder sees none. */
class View {
  get email(): string {
    return "***";
  }
  total(): number {
    return 5;
  }
  get author(): object {
    return { name: "Anonymous" };
  }
  get editor(): object {
    return { name: "Ann" };
  }
}

const viewed = { email, total: 5, author: user, editor: user, toJSON: () => new View() };

test("a getter of the instance that toJSON returns masks a stored field", () => {
  assertHidden(fieldOf("email"), viewed, "$.email");
  assertHidden(z.object({ author: fieldOf("email") }), viewed, "$.author");
});

test("such a getter stays a mask if a parent picks from its result", () => {
  const view = Object.defineProperty({}, "child", { get: () => ({ name: "Ann", email: "***" }) });
  const post = { child: { name: "Ann", email }, toJSON: () => view };
  const feed = parentOf(post, () => ({ child: { name: "Ann" } }));
  assertHidden(z.object({ child: childWith("email") }), feed, "$.child.child.email");
});

test("a method of that instance is no mask, nor is a getter that only leaves fields out", () => {
  const Reply = z.object({ total: z.number(), editor: fieldOf("id") });
  assert.deepEqual(send(Reply, viewed), { total: 5, editor: { id: "7" } });
});

test("a getter that masks is never bypassed for the getter of a replaced or wrapped object", () => {
  const original = Object.defineProperty({}, "email", { get: () => email });
  const post = parentOf(original, (child) => child);
  const feed = parentOf(post, () => ({ child: new View() }));
  assert.deepEqual(send(z.object({ child: childWith("email") }), feed), { child: { child: { email: "***" } } });
  assert.deepEqual(send(fieldOf("email"), Object.assign(new View(), { toJSON: () => original })), { email: "***" });
});

class Member {
  static clock = 0;
  readonly #phone: string;
  readonly props: { readonly email: string };
  hash: string | undefined = "bcrypt:secret";
  constructor(address = email, phone = "06") {
    this.props = { email: address };
    this.#phone = phone;
  }
  get email(): string {
    return this.props.email;
  }
  get phone(): string {
    return this.#phone;
  }
  get login(): string {
    return this.hash === undefined ? "link" : "password";
  }
  get algorithm(): string {
    return this.hash!.split(":")[0]!;
  }
  get friend(): Person {
    return new Person();
  }
  get visit(): object {
    return { email: this.email, time: ++Member.clock };
  }
}

/** Its `toJSON` returns a clone without the hash, and with a masked email address and phone number. */
class StoredMember extends Member {
  toJSON(): Member {
    return Object.assign(new Member("***", "**"), { hash: undefined });
  }
}

test("a getter may depend on a field that a clone leaves out", () => {
  const Reply = z.object({ login: text, algorithm: text });
  assert.deepEqual(send(Reply, new StoredMember()), { login: "password", algorithm: "bcrypt" });
});

test("a getter that a clone shares sees the unmasked entity, and is reported", () => {
  const Reply = z.object({ email: text, phone: text, friend: fieldOf("nick"), visit: fieldOf("email") });
  const revealed: string[] = [];
  const sent = send(Reply, new StoredMember(), revealed);
  assert.deepEqual(sent, { email, phone: "06", friend: { nick: "A" }, visit: { email } });
  assert.deepEqual(revealed, ["email", "phone", "friend", "visit"]);
});

test("a field that a clone has overwritten stays masked beside such a getter", () => {
  const Reply = z.object({ login: text, props: fieldOf("email") });
  assert.deepEqual(send(Reply, new StoredMember()), { login: "password", props: { email: "***" } });
});

test("a clone's enumerable getter stays a mask if a parent leaves it out", () => {
  const profileOf = (address?: string): object => ({
    id: 1,
    address,
    get contact(): string {
      return (this as { address?: string }).address ?? "***";
    },
  });
  const clone: unknown = Object.create(Person.prototype, Object.getOwnPropertyDescriptors(profileOf()));
  const child = Object.assign(profileOf(email), { toJSON: () => clone });
  assertHidden(
    childWith("contact"),
    parentOf(child, () => ({ id: 1 })),
    "$.child.contact",
  );
});

test("a getter may need a private field that a clone lacks", () => {
  const entity = Object.assign(new User(), { toJSON: (): unknown => Object.create(User.prototype, { toJSON: {} }) });
  assert.deepEqual(send(fieldOf("id"), entity), { id: "7" });
});

test("toJSON runs once if it returns a clone of a subclass", () => {
  class Account {
    hash: string | undefined = "secret";
    toJSON(): object {
      return Object.assign(new PublicAccount(), { hash: undefined, hasPassword: this.hash !== undefined });
    }
  }
  class PublicAccount extends Account {}
  assert.deepEqual(send(z.object({ hasPassword: z.boolean() }), new Account()), { hasPassword: true });
});

test("a child gets its getters although a member cannot be compared with its copy", () => {
  class Ring {
    readonly next = this;
  }
  const unloaded = { toJSON: () => assert.fail("The relation is not loaded") };
  for (const [tags, copy] of [
    [unloaded, []],
    [new Ring(), new Ring()],
  ]) {
    const child = Object.assign(new Person(), { tags, age: 30 });
    assert.deepEqual(
      send(
        childWith("nick"),
        parentOf(child, () => ({ tags: copy, age: 30 })),
      ),
      { child: { nick: "A" } },
    );
  }
});

const Login = z.object({ name: text, hash: text.optional() });
const hasHash = ({ hash }: { readonly hash?: string | undefined }): boolean => hash !== undefined;
const Refined = Login.refine(hasHash, { path: ["hash"] });
const notRequiring: Readonly<Record<string, object>> = {
  "a refinement": Refined,
  "a refinement with another code": Login.superRefine((login, context) => {
    if (!hasHash(login)) context.addIssue({ code: "invalid_type", expected: "string", path: ["hash"] });
  }),
  "a refinement in each member of a union": z.union([Refined, Refined]),
  "one member of a union": z.union([fieldOf("hash"), fieldOf("id")]),
  "the only member of a union whose relations are loaded": z.union([fieldOf("hash"), fieldOf("team")]),
  "a member of a union, while a refinement rejects the other": z.union([
    fieldOf("hash"),
    Login.refine(() => false, { path: ["absent"], abort: true }),
  ]),
  "a union of which no member can be completed": z.union([
    fieldOf("hash").extend({ a: text }),
    z.object({ b: text, c: text, d: text }),
  ]),
  "a check of Valibot": v.pipe(
    v.object({ hash: v.optional(v.string()) }),
    v.forward(
      v.check((login) => hasHash(login)),
      ["hash"],
    ),
  ),
};

for (const [what, schema] of Object.entries(notRequiring)) {
  test(`a field that toJSON omits is not read for ${what}`, () => assertHidden(schema, user, "$.hash"));
}

test("a field that toJSON omits is not read for a refinement of its list", () => {
  const Logins = z.array(Login).refine((logins) => logins.every(hasHash), { path: [0, "hash"] });
  assertHidden(Logins, [user], "$[0].hash");
});

test("a field that toJSON omits is read if every possible member of a union requires it", () => {
  const Custom = z.object({ hash: z.custom((hash) => typeof hash === "string") });
  for (const other of [z.null(), fieldOf("absent"), Custom.extend({ id: text })]) {
    assert.deepEqual(send(z.union([other, Custom]), user), { hash: "secret" });
  }
});

test("a union accepts an entity with a back reference", () => {
  const person = Object.assign(new Person(), { self: {} });
  person.self = person;
  assert.deepEqual(send(z.union([z.null(), fieldOf("name")]), person), { name: "Ann" });
  const rejection = validatorOf(z.union([z.null(), fieldOf("absent")]))?.validate(person) ?? { value: person };
  assert.equal(requireSync(rejection).issues?.length, 1);
});

test("without a toJSON, a refinement and a union get the getters that they name", () => {
  const person = new Person();
  const Nick = z.object({ nick: text.optional() }).refine(({ nick }) => nick !== undefined, { path: ["nick"] });
  assert.deepEqual(send(Nick, person), { nick: "A" });
  assert.deepEqual(send(z.union([fieldOf("name"), fieldOf("team")]), person), { name: "Ann" });
  assert.deepEqual(send(z.union([z.object({ name: z.number() }), fieldOf("nick")]), person), { nick: "A" });
  const Either = z.union([z.object({ friend: fieldOf("nick") }), z.object({ name: text, nick: text })]);
  assert.deepEqual(send(Either, person), { friend: { nick: "A" } });
});

test("entities that inherit one toJSON each apply their mask", () => {
  class Model {
    readonly card = "4242";
    mergedInto?: Model;
    get id(): string {
      return "7";
    }
    toJSON(): object {
      return this.mergedInto ?? { card: "**42" };
    }
  }
  const merged = Object.assign(new Model(), { mergedInto: new Model() });
  assert.deepEqual(send(z.object({ id: text, card: text }), merged), { id: "7", card: "**42" });
});

test("a getter's rejected promise fails the message, and is not an unhandled rejection", async () => {
  class Customer {
    readonly name = "Ann";
    get orders(): Promise<never> {
      return Promise.reject(new Error("The database is down"));
    }
  }
  const Orders = z.object({ orders: z.array(fieldOf("sku")) });
  assert.throws(() => send(Orders, new Customer()), /\$\.orders/);
  const parent = parentOf(new Customer(), ({ name }) => ({ name, orders: [{}] }));
  assert.throws(() => send(z.object({ child: Orders }), parent), /\$\.child\.orders/);
  // The test runner fails a test during which a rejection is unhandled.
  await nextTurn();
});

test("a schema whose error message throws fails the message, and leaves no unhandled rejection", async () => {
  const Name = z.string({ error: () => assert.fail("No translation") });
  assert.throws(() => send(z.object({ name: Name }), {}));
  await nextTurn();
});

test("an invalid plain message is validated once, and its error does not blame getters", () => {
  let runs = 0;
  const currency = z.union(Array.from({ length: 70 }, (_, i) => z.literal(`C${i}`)));
  const Price = z.object({ amount: z.number().refine(() => ++runs > 0), currency, unit: text });
  assert.throws(
    () => send(Price, { amount: 1, currency: "XYZ" }),
    ({ message }: Error) => message.includes("$.currency") && !/getter|toJSON/.test(message),
  );
  assert.equal(runs, 1);
});

test("only the fields that a toJSON omits, and that are sent, count as revealed", () => {
  const revealedBy = (schema: object, message: unknown): string[] => {
    const revealed: string[] = [];
    send(schema, message, revealed);
    return revealed;
  };
  assert.deepEqual(revealedBy(z.array(z.object({ id: text, email: text, hash: text })), [user, user]), ["hash"]);
  assert.deepEqual(revealedBy(fieldOf("name"), new Person()), []);
  assert.deepEqual(revealedBy(fieldOf("id"), { id: "passport", toJSON: () => ({ _id: 7 }) }), ["id"]);

  const revealed: string[] = [];
  assert.throws(() => send(z.object({ hash: z.number() }), user, revealed), /\$\.hash/);
  assert.deepEqual(revealed, []);
});

test("an id is not revealed if it repeats the _id that toJSON shows", () => {
  for (const [id, _id, expected] of [
    ["a1", { toJSON: () => "a1" }, []],
    [7, "7", []],
    [true, undefined, ["id"]],
  ] as const) {
    const revealed: string[] = [];
    const Id = z.object({ id: z.union([text, z.number(), z.boolean()]) });
    assert.deepEqual(send(Id, { id, toJSON: () => ({ _id }) }, revealed), { id });
    assert.deepEqual(revealed, expected);
  }
});

test("getters may be nested 64 deep", () => {
  const nested = (depth: number) =>
    Array.from({ length: depth - 1 }).reduce<z.ZodType>((friend) => z.object({ friend }), fieldOf("nick"));
  assert.match(JSON.stringify(send(nested(64), new Person())), /"nick":"A"/);
  assert.throws(() => send(nested(65), new Person()), { name: "RangeError", message: /deeper than 64/ });
});

test("a toJSON that is not enumerable applies, at any depth", () => {
  const child = Object.defineProperty({ hash: "secret" }, "toJSON", { value: () => ({ name: "Ann" }) });
  assert.deepEqual(send(childWith("name"), { child }), { child: { name: "Ann" } });
});

test("an invalid entity is validated once more, and a wrong value is not blamed on toJSON", () => {
  for (const entity of [user, Object.assign(new Person(), { age: 30 })]) {
    let runs = 0;
    const Never = z.unknown().refine(() => ++runs === 0);
    assert.throws(() => send(Never, entity), IssuesError);
    assert.equal(runs, 2);
  }
});

test("a method or a member of Object.prototype is no field, and toJSON's text has none", () => {
  const Present = z.custom((value) => value !== undefined);
  assert.throws(() => send(z.object({ total: Present }), new View()), IssuesError);
  const [seen, masked] = [new Set<string>(), { hash: "secret", toJSON: () => "***" }];
  for (const [message, key] of [
    [new Person(), "__proto__"],
    [masked, "hash"],
  ] as const) {
    const accept = (value: unknown): never => {
      seen.add(JSON.stringify(value));
      throw new IssuesError([{ path: [key], message: "Required" }]);
    };
    assert.throws(() => withRequiredFields(message, accept, () => {}), /Required/);
  }
  assert.deepEqual([...seen], ["{}", '"***"']);
});

test("the toJSON of a clone does not undo the fields that were added to it", () => {
  const card = (number: string): object => ({ number, id: undefined, toJSON: () => card(`*${number}`) });
  const entity = Object.assign(card("42"), { id: "7" });
  assert.deepEqual(send(z.object({ id: text, number: text }), entity), { id: "7", number: "*42" });
});

test("the values of a Map that toJSON has turned into an object get their getters", () => {
  const parent = parentOf(new Map([["ann", user]]), () => ({ ann: user.toJSON() }));
  assert.deepEqual(send(z.object({ child: z.record(text, fieldOf("id")) }), parent), { child: { ann: { id: "7" } } });
});

test("no element gets a getter if toJSON has filtered its array", () => {
  const parent = parentOf([user, user], () => [user.toJSON()]);
  assertHidden(z.object({ child: z.array(fieldOf("id")) }), parent, "$.child[0].id");
});

test("a union of Zod 3 gets the getters of its closest member, below the root too", () => {
  const Either = z3.union([z3.object({ name: z3.string(), nick: z3.string() }), z3.object({ nick: z3.string() })]);
  assert.deepEqual(send(z3.object({ child: Either }), { child: new Person() }), { child: { nick: "A" } });
});

test("an error other than a rejection passes unchanged", () => {
  const failure = new Error("No memory");
  assert.throws(
    () =>
      withRequiredFields(
        user,
        () => assert.fail(failure),
        () => {},
      ),
    failure,
  );
});

test("an issue that is an instance, as in ArkType, requires its field although it has an input", () => {
  class Issue {
    readonly path = ["hash"];
    readonly message = "Required";
    readonly input = {};
  }
  const accept = (value: unknown): unknown => (value === user ? assert.fail(new IssuesError([new Issue()])) : value);
  assert.equal(Reflect.get(withRequiredFields(user, accept, () => {}) as object, "hash"), "secret");
});
