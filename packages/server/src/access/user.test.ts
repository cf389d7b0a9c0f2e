import assert from "node:assert/strict";
import { test } from "node:test";
import { expiryOf, userId } from "./user.ts";

test("a user's id is a string that is not empty, or an exact integer", () => {
  assert.deepEqual(["ada", { id: "ada" }, { id: 0 }, { id: 2n ** 64n }].map(userId), [
    "ada",
    "ada",
    "0",
    "18446744073709551616",
  ]);
  for (const user of ["", { id: "" }, { id: 1.5 }, { id: 2 ** 53 }, {}, 7, true, null])
    assert.equal(userId(user), undefined);
});

test("an expiry before 1973 is taken for seconds, and the error shows a number but no other value", () => {
  assert.equal(expiryOf({ expiresAtMs: 1e11 }), 1e11);
  assert.throws(() => expiryOf({ expiresAtMs: 1e11 - 1 }), /got 99999999999$/);
  assert.throws(() => expiryOf({ expiresAtMs: "secret" }), /got a value of type string$/);
});
