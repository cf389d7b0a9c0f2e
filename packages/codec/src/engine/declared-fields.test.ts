import assert from "node:assert/strict";
import { test } from "node:test";
import { array, map, message, nullable, optional, set, string, timestamp, tuple } from "../index.ts";
import { declaredFields } from "./declared-fields.ts";

const Name = message({ name: string });

test("undeclared fields are left out in every container", () => {
  const copy = declaredFields(tuple([set(Name), map(Name, nullable(Name)), timestamp]));
  const valueOf = (one: object) => [new Set([one]), new Map([[one, one]]), new Date(0)];
  assert.deepEqual(copy(valueOf({ name: "a", id: 1 })), valueOf({ name: "a" }));
});

test("a cycle ends where its type does, and is otherwise left to the encoder", () => {
  const row = { name: "a", friends: [] as unknown[] };
  row.friends.push(row, row);
  const Shallow = message({ friends: array(Name) });
  assert.deepEqual(declaredFields(Shallow)(row), { friends: [{ name: "a" }, { name: "a" }] });
  const Deep = message({
    name: string,
    get friends() {
      return optional(array(Deep));
    },
  });
  assert.throws(() => Deep.encode(declaredFields(Deep)(row) as never), { code: "cycle" });
});
