import assert from "node:assert/strict";
import { test } from "node:test";
import { convertDefault } from "./schemas.ts";

test("a message that changes its default bytes does not change those of the next one", () => {
  const declared = Buffer.from("ab");
  (convertDefault(declared, "bytes") as Uint8Array).fill(0);
  assert.deepEqual([...(convertDefault(declared, "bytes") as Uint8Array)], [97, 98]);
});
