import assert from "node:assert/strict";
import { test } from "node:test";
import { CallRetries } from "./call-retries.ts";

test("a nested call whose server has retried in vain keeps its last retry for an untried server", () => {
  const parent = { left: 5 };
  const retries = new CallRetries(3);
  const left = [
    () => retries.takeFrom(parent),
    () => retries.endAttempt(retries.beginAttempt(), 0, true),
    () => retries.spend(),
    () => retries.endAttempt(retries.beginAttempt(), 0, false),
    () => retries.endAttempt(retries.beginAttempt(), 0, true),
    () => retries.allowFailover(),
    () => retries.allowFailover(),
  ].map((step) => (step(), retries.left));
  assert.deepEqual([left, parent.left], [[3, 2, 1, 1, 0, 1, 1], 2]);
  retries.returnTo(parent);
  assert.equal(parent.left, 3);
});

test("a passed-on error costs no retry if the server has returned all that it got", () => {
  const retries = new CallRetries(2);
  retries.endAttempt(retries.beginAttempt(), 1, true);
  retries.spend();
  retries.endAttempt(retries.beginAttempt(), 0, true);
  assert.equal(retries.left, 1);
});

test("a nested call without a share has one retry, which a passed-on error ends and the parent never gets", () => {
  const parent = { left: 0 };
  const retries = new CallRetries(3);
  retries.takeFrom(parent);
  retries.returnTo(parent);
  assert.deepEqual([retries.left, parent.left], [1, 0]);
  retries.endAttempt(retries.beginAttempt(), 0, true);
  retries.allowFailover();
  assert.equal(retries.left, 0);
});

test("a server can return neither more retries than it got, nor fewer than none", () => {
  const left = [100, -100, undefined].map((returned) => {
    const retries = new CallRetries(4);
    retries.endAttempt(retries.beginAttempt(), returned, false);
    return retries.left;
  });
  assert.deepEqual(left, [4, 2, 4]);
});

test("a hedge costs a retry, and gets half of the rest", () => {
  const [first, hedge] = [new CallRetries(8), new CallRetries(8)];
  first.shareWith(hedge);
  assert.deepEqual([first.left, hedge.left], [4, 3]);
});
