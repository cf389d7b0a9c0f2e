import assert from "node:assert/strict";
import { test } from "node:test";
import { z } from "zod";
import { sourcesOf } from "../../test/engines.ts";
import {
  array,
  bool,
  checked,
  implicit,
  int64,
  nullable,
  optional,
  string,
  struct,
  u32,
  union,
  versioned,
} from "../index.ts";

function notesWith(isPublic: boolean, readers: string[], owner: string | null) {
  const Access = struct({
    isPublic: optional(bool, { default: isPublic }),
    readers: optional(array(string), { default: readers }),
    owner: optional(nullable(string), { default: owner }),
  });
  return versioned(struct({ parts: array(Access), cover: union({ shown: Access }) }));
}

test("a record keeps its constant defaults when a later release changes them, also once the encoder is compiled", () => {
  const [before, after] = [notesWith(false, ["ada"], null), notesWith(true, [], "root")];
  const access = { isPublic: false, readers: ["ada"], owner: null };
  const parts = [{}, { isPublic: null as never }, { isPublic: true, owner: "bob" }];
  const encode = () => before.encode({ parts, cover: { type: "shown", value: {} } });
  const interpreted = encode();
  assert.deepEqual(after.decode(interpreted), {
    parts: [access, access, { ...access, isPublic: true, owner: "bob" }],
    cover: { type: "shown", value: access },
  });
  const sources = sourcesOf(() => {
    for (let i = 0; i < 20_000; i++) assert.ok(encode().equals(interpreted));
  });
  // Bun's `new Function` does not use the global that `sourcesOf` replaces.
  if (!("Bun" in globalThis)) assert.ok(sources.length > 0);
});

test("only versioned writes a default, and never an implicit zero or a value outside the type", () => {
  const Row = struct({ size: optional(u32, { default: 5 }) });
  assert.deepEqual([...versioned(Row).encode({}).subarray(10)], [1, 5]);
  assert.deepEqual([...Row.encode({})], [0]);
  assert.throws(() => versioned(Row).encode([] as never), /expected object/);
  const Quota = versioned(struct({ used: implicit(u32), max: optional(u32, { default: Infinity }) }));
  assert.deepEqual([...Quota.encode({}).subarray(10)], [0]);
});

test("a recursive type whose default omits itself is stored", () => {
  const Link = struct({
    get next() {
      return optional(Link, { default: {} as never });
    },
  });
  assert.deepEqual([...versioned(Link).encode({}).subarray(10)], [0]);
});

test("a default in the input's form is stored", () => {
  const Access = struct({ role: string, level: optional(u32, { default: 1 }) });
  const notesWith = (role: string, limit: number) =>
    versioned(
      struct({
        access: optional(Access, { default: { role } as never }),
        limit: optional(int64, { default: limit as never }),
      }),
    );
  const stored = notesWith("private", 5).encode({});
  assert.deepEqual(notesWith("public", 9).decode(stored), { access: { role: "private", level: 1 }, limit: 5n });
});

test("a default that omits a computed field is not stored", () => {
  const Stamp = struct({ at: optional(u32, { default: () => 1 }) });
  const Row = versioned(struct({ stamp: optional(Stamp, { default: {} as never }) }));
  assert.deepEqual([...Row.encode({}).subarray(10)], [0]);
});

test("a checked codec with a constant default still refuses a field that only its validator has", () => {
  const Row = struct({ size: optional(u32, { default: 5 }) });
  const Sized = z.object({ size: z.number() });
  const Noted = versioned(checked(Row, Sized.extend({ note: z.string().optional() })));
  assert.throws(() => Noted.encode({ note: "lost" } as never), /the codec lacks \$\.note/);
  assert.deepEqual([...versioned(checked(Row, Sized)).encode({}).subarray(10)], [1, 5]);
});
