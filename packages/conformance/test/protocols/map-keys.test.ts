import assert from "node:assert/strict";
import { test } from "node:test";
import { inspect } from "node:util";
import * as p from "pipit";
import { z } from "zod";
import { overEveryTransport } from "../support/every-transport.ts";
import type { Untyped } from "../support/random-schemas.ts";

/** An id that is an object, as MongoDB's are. */
class Id {
  readonly #text: string;

  constructor(text: string) {
    this.#text = text;
  }

  toJSON(): string {
    return this.#text;
  }
}

const byId = (ids: string[]) => new Map(ids.map((id, i) => [new Id(id), i]));

const types: Record<string, Untyped> = {
  "no schema": undefined,
  any: p.any,
  "a map of any": p.map(p.any, p.u32),
  "z.unknown()": z.unknown(),
  "z.map()": z.map(z.string(), z.number()),
};

for (const [name, type] of Object.entries(types)) {
  test(`with ${name}, a Map's keys are sent as their toJSON, and the call fails if that would lose a value`, () => {
    const contract = p.service("maps.Keys", {
      put: type === undefined ? p.unary() : p.unary(type, type),
      get: type === undefined ? p.unary() : p.unary(p.array(p.string), type),
    });
    const handlers = { put: (map: unknown) => map, get: byId };
    const expected = new Map(Object.entries({ a: 0, b: 1 }));
    return overEveryTransport({ contract, handlers }, async (client: Untyped, transport) => {
      assert.deepEqual(await client.put(byId(["a", "b"])), expected, transport);
      assert.deepEqual(await client.get(["a", "b"]), expected, transport);
      await assert.rejects(client.get(["a", "a"]), { code: "internal" }, transport);
      // The fetch client writes both pairs, and the JSON of a `map` may repeat a key (docs/json.md).
      if (transport === "fetch" && name === "a map of any") return;
      await assert.rejects(client.put(byId(["a", "a"])), { code: "invalid_argument" }, transport);
    });
  });
}

const buyers = { a: { id: new Id("a") }, b: { id: new Id("b") } };
const lookups: Record<string, [valueOf: (id: "a" | "b") => unknown, expected: object]> = {
  "one primitive": [(id) => id, { a: "a", b: "b" }],
  "one primitive after toJSON": [(id) => new Id(id), { a: "a", b: "b" }],
  "one object": [(id) => buyers[id], { a: { id: "a" }, b: { id: "b" } }],
};

for (const type of [undefined, p.map(p.any, p.any), z.map(z.string(), z.unknown())] as Untyped[]) {
  const kind = type === undefined ? "no schema" : "~def" in type ? "a codec" : "a validator";
  test(`with ${kind}, keys with the same toJSON become one entry if they have one value`, () => {
    const contract = p.service("maps.Lookup", { get: type === undefined ? p.unary() : p.unary(p.string, type) });
    const ids = ["a", "b", "a"] as const;
    const handlers = { get: (name: string) => new Map(ids.map((id) => [new Id(id), lookups[name]?.[0](id)])) };
    return overEveryTransport({ contract, handlers }, async (client: Untyped, transport) => {
      for (const [name, [, expected]] of Object.entries(lookups))
        assert.deepEqual(await client.get(name), new Map(Object.entries(expected)), `${name}, ${transport}`);
    });
  });
}

test("two objects under one id fail the call with the remedy, and their lazy relations do not run", async () => {
  let queries = 0;
  const row = () => ({
    name: "Ada",
    get orders() {
      return queries++;
    },
  });
  const logged: string[] = [];
  const contract = p.service("maps.Rows", { get: p.unary(p.u32, p.map(p.any, p.struct({ name: p.string }))) });
  const handlers = { get: () => new Map([0, 1].map(() => [new Id("a"), row()])) };
  const options = { onError: (error: unknown) => void logged.push(inspect(error)) };
  await overEveryTransport({ contract, handlers, options }, async (client: Untyped, transport) => {
    await assert.rejects(client.get(0), { code: "internal" }, transport);
    assert.match(logged.pop() ?? "", /use that result as the key/, transport);
  });
  assert.equal(queries, 0);
});

test("in a request too, keys with the same toJSON become one entry if they have one value", () => {
  const contract = p.service("maps.Count", { count: p.unary(p.map(p.any, p.string), p.u32) });
  const handlers = { count: (map: Map<string, string>) => map.size };
  return overEveryTransport({ contract, handlers }, async (client: Untyped, transport) => {
    assert.equal(await client.count(new Map(["a", "b", "a"].map((id) => [new Id(id), id]))), 2, transport);
  });
});

test("a Set keeps one of the items that have the same toJSON", () => {
  const contract = p.service("maps.Items", { get: p.unary() });
  const handlers = { get: () => new Set([new Id("a"), new Id("a")]) };
  return overEveryTransport({ contract, handlers }, async (client: Untyped, transport) => {
    assert.deepEqual(await client.get(), new Set(["a"]), transport);
  });
});
