import assert from "node:assert/strict";
import { test } from "node:test";
import * as fc from "fast-check";
import { any, array, type Codec, lazy, nullable, optional, string, struct, u64, union } from "pipit";
import { fromJson } from "../src/messages/json-values.ts";
import { templateOf } from "../src/commands/request-template.ts";
import { anyType } from "./idl/random-contracts.ts";

test("the template of any type is a message of this type", async () => {
  await fc.assert(
    fc.property(anyType, (codec) => {
      const json = JSON.stringify(templateOf(codec.schema));
      codec.encode(fromJson(codec, JSON.parse(json)));
    }),
    { seed: 7, numRuns: 300 },
  );
});

test("a template shows lists with one item and optional fields, and ends where a type contains itself", () => {
  interface Tree {
    readonly name: string;
    readonly kids: readonly Tree[];
    readonly parent: Tree | null;
  }
  const Tree: Codec<Tree> = struct({ name: string, kids: array(lazy(() => Tree)), parent: nullable(lazy(() => Tree)) });
  const Request = struct({ trees: array(Tree), size: optional(u64), choice: union({ tree: Tree }), free: any });
  const leaf = { name: "", kids: [], parent: null };
  assert.deepEqual(templateOf(Request.schema), {
    trees: [leaf],
    size: "0",
    choice: { type: "tree", value: leaf },
    free: {},
  });
  assert.deepEqual(templateOf(undefined), {});
});

test("the template of a type with a million parts stays short", () => {
  let codec: Codec<unknown> = any;
  for (let i = 0; i < 20; i++) codec = struct({ a: optional(codec), b: optional(codec) }) as Codec<unknown>;
  assert.ok(JSON.stringify(templateOf(codec.schema)).length < 10_000);
});
