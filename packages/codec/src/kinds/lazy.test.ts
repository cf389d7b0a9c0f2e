import assert from "node:assert/strict";
import { test } from "node:test";
import { array, type Codec, lazy, struct } from "../index.ts";

test("one lazy reference to a lazy recursive type may be used both outside and inside that type", () => {
  const FolderRef: Codec<unknown> = lazy(() => Folder);
  const Folder = lazy(() => struct({ children: array(FolderRef) }));
  const Drive = struct({ root: FolderRef });
  const drive = { root: { children: [{ children: [] }] } };
  assert.deepEqual(Drive.decode(Drive.encode(drive)), drive);
  assert.deepEqual(FolderRef.schema, Folder.schema);
});

test("lazy codecs that refer only to each other are rejected", () => {
  const First: Codec<unknown> = lazy(() => Second);
  const Second = lazy(() => First);
  assert.throws(() => First.encode(1), /cycle with no concrete type/);
});
