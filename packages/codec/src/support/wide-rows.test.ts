import assert from "node:assert/strict";
import { test } from "node:test";
import { decodedSize } from "../bytes/decoded-size.ts";
import { checkRow, enableRowCheck } from "./wide-rows.ts";

/** Checks rows that take far more than the 1,000 words that their request has left. */
function checkRows(hasRoom: boolean, count: number): { countedWords: number; wordsLeft: number } {
  let countedWords = 0;
  enableRowCheck({ count: (words) => (countedWords += words), hasRoom: () => hasRoom });
  Object.assign(decodedSize, { wordsLeft: 1000, largeBelow: 2000 });
  try {
    for (let i = 0; i < count; i++) assert.deepEqual(checkRow({ [`f${i}`]: i, 404: i }), { [`f${i}`]: i, 404: i });
    return { countedWords, wordsLeft: decodedSize.wordsLeft };
  } finally {
    Object.assign(decodedSize, { wordsLeft: Infinity, largeBelow: 0, shapes: undefined });
  }
}

test("rows that exceed their estimate are counted, but accepted while the heap has room", () => {
  const { countedWords, wordsLeft } = checkRows(true, 500);
  assert.equal(countedWords, 50 * checkRows(true, 10).countedWords);
  assert.equal(wordsLeft, 1000);
});

test("a full heap fails only a request whose rows have exceeded its limit", () => {
  assert.equal(checkRows(false, 10).wordsLeft, 1000);
  assert.throws(() => checkRows(false, 500));
});
