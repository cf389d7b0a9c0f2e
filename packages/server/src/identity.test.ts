import assert from "node:assert/strict";
import fs from "node:fs";
import { test } from "node:test";
import { systemRandom } from "@pipit/core";
import { createIdentity } from "./identity.ts";

function assertDistinctIdentities(): void {
  const identities = Array.from({ length: 100 }, () => createIdentity(undefined, systemRandom, true));
  const parts = identities.flatMap(({ id, generation }) => [id, generation]);
  for (const part of parts) assert.match(part, /^[0-9a-f]{16}$/);
  assert.equal(new Set(parts).size, 200);
}

test("ids and generations have 16 hexadecimal digits, and do not repeat", assertDistinctIdentities);

for (const code of ["ENOENT", "EACCES"]) {
  test(`they do not depend on the kernel's file: ${code}`, (t) => {
    t.mock.method(fs, "readFileSync", () => {
      throw Object.assign(new Error(code), { code });
    });
    assertDistinctIdentities();
  });
}

test("a given id is kept unless it is empty, and a given generator is used", () => {
  const random = { u32: () => 0, bytes: (count: number) => new Uint8Array(count).fill(0xab) };
  assert.deepEqual(createIdentity("a", random, false), { id: "a", generation: "ab".repeat(8) });
  assert.equal(createIdentity("", random, false).id, "ab".repeat(8));
});
