import assert from "node:assert/strict";
import { test } from "node:test";
import { Rotation } from "./rotation.ts";

test("services are out of rotation only if all of them are, and offline only if all of them are offline", () => {
  const rotation = new Rotation();
  rotation.set("offline", true, "a");
  rotation.set("not_ready", true, "b");
  const lists = [[], ["a"], ["b"], ["a", "b"], ["a", "b", "c"]];
  const reasons = () => lists.map((services) => rotation.reasonOf(services));
  assert.deepEqual(reasons(), [undefined, "offline", "not_ready", "not_ready", undefined]);
  rotation.set("not_ready", true);
  assert.deepEqual(reasons(), ["not_ready", "offline", "not_ready", "not_ready", "not_ready"]);
});
