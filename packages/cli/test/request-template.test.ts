/// <reference lib="esnext.temporal" />
import assert from "node:assert/strict";
import { test } from "node:test";
import { type AnyCodec, toJsonSchema } from "@pipit/codec";
import * as fc from "fast-check";
import { any, array, type Codec, lazy, message, nullable, optional, string, struct, temporal, u64, union } from "pipit";
import { fromJson } from "../src/messages/json-values.ts";
import { templateOfShape } from "../src/messages/shape-template.ts";
import { anyType } from "./idl/random-contracts.ts";

const templateOf = (codec: AnyCodec): unknown => templateOfShape(toJsonSchema(codec));

test("the template of any type is a message of this type", async () => {
  await fc.assert(
    fc.property(anyType, (codec) => {
      const json = JSON.stringify(templateOf(codec));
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
  assert.deepEqual(templateOf(Request), {
    trees: [leaf],
    size: "0",
    choice: { type: "tree", value: leaf },
    free: {},
  });
  assert.deepEqual(templateOfShape({}), {});
});

test("the template of a type with a million parts stays short", () => {
  const wrappers = [optional, nullable, array] as readonly (typeof array)[];
  for (const wrap of wrappers) {
    let codec: Codec<unknown> = any;
    for (let i = 0; i < 20; i++) codec = struct({ a: wrap(codec), b: wrap(codec) }) as Codec<unknown>;
    assert.ok(JSON.stringify(templateOf(codec)).length < 10_000);
  }
});

test("a template has a valid text for each Temporal class, and lacks the unknown fields of a message", () => {
  const { Instant, ZonedDateTime, PlainDateTime, PlainDate, PlainTime, PlainYearMonth, PlainMonthDay, Duration } =
    Temporal;
  for (const type of [
    Instant,
    ZonedDateTime,
    PlainDateTime,
    PlainDate,
    PlainTime,
    PlainYearMonth,
    PlainMonthDay,
    Duration,
  ]) {
    const codec = message({ at: temporal(type as typeof Instant) });
    const template = templateOf(codec) as object;
    assert.deepEqual(Object.keys(template), ["at"]);
    assert.ok((fromJson(codec, template) as { at: unknown }).at instanceof type);
  }
});
