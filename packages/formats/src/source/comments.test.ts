import assert from "node:assert/strict";
import { test } from "node:test";
import { commentOf } from "./comments.ts";

/** The doc comment of a declaration that follows another token and `gap`. */
function commentAfter(gap: string): string {
  return commentOf(`;${gap}x`, 1, gap.length + 1, gap.length + 2);
}

test("a comment on the line of the previous token documents nothing", () => {
  assert.equal(commentAfter(" /* a */ /* b */\n"), "");
  assert.equal(commentAfter(" // a\n// b\n"), "b");
  assert.equal(commentAfter(" /* a\n */ /* b */\n"), "b");
});

test("many comments on one line are searched a constant number of times", (t) => {
  const gap = `${"/**/".repeat(1000)}\n/* last */`;
  const search = t.mock.method(RegExp.prototype, "test");
  const comment = commentAfter(gap);
  search.mock.restore();
  const searchedChars = search.mock.calls.reduce((sum, call) => sum + call.arguments[0].length, 0);
  assert.equal(comment, "last");
  assert.ok(searchedChars <= 5 * gap.length, `${searchedChars} characters were searched, of ${gap.length}`);
});

test("many empty comments are dropped without moving the later lines for each", () => {
  const lines = 1000;
  const shift = Object.getOwnPropertyDescriptor(Array.prototype, "shift") as PropertyDescriptor;
  let movedLines = 0;
  // `mock.method` refuses arrays, and `Array.prototype` is one.
  Reflect.set(Array.prototype, "shift", function (this: unknown[]): unknown {
    movedLines += this.length;
    return this.splice(0, 1)[0];
  });
  try {
    assert.equal(commentAfter(`\n${"//\n".repeat(lines)}// last\n`), "last");
  } finally {
    Reflect.defineProperty(Array.prototype, "shift", shift);
  }
  assert.ok(movedLines <= lines, `${movedLines} lines were moved`);
});
