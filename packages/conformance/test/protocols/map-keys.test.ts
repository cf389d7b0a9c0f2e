import assert from "node:assert/strict";
import { test } from "node:test";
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
  test(`with ${name}, a Map's keys are sent as their toJSON, and the call fails if that would lose an entry`, () => {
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

test("a Set keeps one of the items that have the same toJSON", () => {
  const contract = p.service("maps.Items", { get: p.unary() });
  const handlers = { get: () => new Set([new Id("a"), new Id("a")]) };
  return overEveryTransport({ contract, handlers }, async (client: Untyped, transport) => {
    assert.deepEqual(await client.get(), new Set(["a"]), transport);
  });
});
