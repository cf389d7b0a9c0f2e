import assert from "node:assert/strict";
import { test } from "node:test";
import {
  any,
  array,
  type Codec,
  compileToSource,
  f64,
  lazy,
  optional,
  record,
  string,
  struct,
  u32,
  uuid,
} from "../src/index.ts";

interface Tree {
  name: string;
  children: Tree[];
}

test("compileToSource writes the fingerprints of 1.1 to 1.7, so that users' saved modules still load", () => {
  const Tree: Codec<Tree> = struct({ name: string, children: array(lazy(() => Tree)) });
  const Order = struct({ id: uuid, note: optional(string), prices: record(f64), extra: any });
  assert.deepEqual(
    [struct({ id: u32 }), Order, Tree].map((codec) => /fingerprint = "(\w+)"/.exec(compileToSource(codec))?.[1]),
    ["b97c2f52b636245d", "09e0ef3192a1d07c", "dd6211fdd6efcbf0"],
  );
});
