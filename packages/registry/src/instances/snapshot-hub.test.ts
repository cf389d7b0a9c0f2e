import assert from "node:assert/strict";
import { test } from "node:test";
import { SnapshotHub } from "./snapshot-hub.ts";

test("a lazy list is built when it is read, or at once while it is watched", async (t) => {
  const hub = new SnapshotHub();
  const build = t.mock.fn(() => []);
  hub.publishLazily("shop", build);
  hub.publishLazily("shop", build);
  assert.equal(build.mock.callCount(), 0);
  await hub.list("shop");
  await hub.watch("shop")[Symbol.asyncIterator]().next();
  assert.equal(build.mock.callCount(), 1);
  hub.publishLazily("shop", build);
  assert.equal(build.mock.callCount(), 2);
  hub.close();
});
