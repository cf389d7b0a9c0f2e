/// <reference lib="esnext.temporal" />
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import { any, codecFromSchema, fingerprintOf, type Schema, string } from "../src/index.ts";
import { hex, unhex } from "./engines.ts";

interface Vector {
  readonly type: Schema & string;
  readonly text: string;
  readonly bytes: string;
  /** The bytes as `any`. An invalid text has an error code instead. */
  readonly any?: string;
  readonly code?: string;
  /** The text of the decoded value, if the reader's time zones differ from the writer's. */
  readonly reads?: string;
  readonly epochNanoseconds?: string;
}

const vectors = JSON.parse(readFileSync(new URL("../vectors/temporal.json", import.meta.url), "utf8")) as Vector[];

test("stored Temporal values open with their class, text and instant, and are written alike", () => {
  const valid = vectors.filter(({ code }) => code === undefined);
  assert.equal(new Set(valid.map(({ type }) => type)).size, 8);
  for (const { type, text, bytes, any: tagged = "", reads = text, epochNanoseconds } of valid) {
    const typed = codecFromSchema(type);
    assert.equal(fingerprintOf(typed), fingerprintOf(string));
    for (const [codec, stored] of [
      [typed, bytes],
      [any, tagged],
    ] as const) {
      const value = codec.decode(unhex(stored)) as Temporal.ZonedDateTime;
      assert.deepEqual([value[Symbol.toStringTag], value.toJSON()], [type, reads]);
      if (epochNanoseconds !== undefined) assert.equal(value.epochNanoseconds, BigInt(epochNanoseconds), text);
      if (reads === text) assert.equal(hex(codec.encode(value)), stored, text);
    }
  }
});

test("a text that is invalid, or would lose a part, is refused", () => {
  for (const { type, text, bytes, code } of vectors.filter((vector) => vector.code !== undefined))
    assert.throws(() => codecFromSchema(type).decode(unhex(bytes)), { code }, text);
});
