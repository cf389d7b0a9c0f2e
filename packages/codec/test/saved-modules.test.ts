import assert from "node:assert/strict";
import { test } from "node:test";
import {
  any,
  array,
  type Codec,
  compileToSource,
  f64,
  lazy,
  map,
  optional,
  record,
  set,
  string,
  struct,
  u8,
  u32,
  uuid,
} from "../src/index.ts";

interface Tree {
  name: string;
  children: Tree[];
}

test("compileToSource writes the fingerprints of earlier releases, so that users' saved modules still load", () => {
  const Tree: Codec<Tree> = struct({ name: string, children: array(lazy(() => Tree)) });
  const Order = struct({ id: uuid, note: optional(string), prices: record(f64), extra: any });
  assert.deepEqual(
    [struct({ id: u32 }), Order, Tree, set(any), map(any, u8)].map(
      (codec) => /fingerprint = "(\w+)"/.exec(compileToSource(codec))?.[1],
    ),
    ["b97c2f52b636245d", "09e0ef3192a1d07c", "dd6211fdd6efcbf0", "89dced8511b936b8", "6f07a84065736350"],
  );
});
