import assert from "node:assert/strict";
import { test } from "node:test";
import { runInNewContext } from "node:vm";
import { array, map, message, nullable, optional, set, string, timestamp, tuple } from "@pipit/codec";
import { declaredFields } from "./declared-fields.ts";

const Name = message({ name: string });

test("undeclared fields are left out in every container", () => {
  const copy = declaredFields(tuple([set(Name), map(Name, nullable(Name)), timestamp]));
  const valueOf = (one: object) => [new Set([one]), new Map([[one, one]]), new Date(0)];
  assert.deepEqual(copy(valueOf({ name: "a", id: 1 })), valueOf({ name: "a" }));
});

test("rows with a class tag and maps of another realm are trimmed, and a promise stays invalid", () => {
  const row = { name: "a", hash: "secret", [Symbol.toStringTag]: "Row" };
  assert.deepEqual(declaredFields(Name)(row), { name: "a" });
  const foreign: unknown = runInNewContext("new Map([['a', row]])", { row });
  assert.deepEqual(declaredFields(map(string, Name))(foreign), new Map([["a", { name: "a" }]]));
  const Note = message({ text: optional(string) });
  assert.throws(() => Note.encode(declaredFields(Note)(Promise.resolve()) as never), /expected object/);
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
