import assert from "node:assert/strict";
import { test } from "node:test";
import { type Method, service, systemClock, unary } from "@pipit/core";
import { MissingMethods } from "./missing-methods.ts";

const methodOf = (index: number): Method => service(`lacking.S${index}`, { go: unary<string, string>() }).methods.go;

test("an endpoint counts as lacking a method for ten seconds, or until it may have restarted", () => {
  let nowMs = 5;
  const lacking = new MissingMethods({ ...systemClock, now: () => nowMs });
  const [one, other] = [methodOf(1), methodOf(2)];
  assert.equal(lacking.any, false);
  assert.equal(lacking.add(one), true);
  assert.deepEqual([lacking.any, lacking.has(one), lacking.has(other)], [true, true, false]);
  nowMs += 10_000;
  assert.deepEqual([lacking.any, lacking.has(one)], [false, false]);
  lacking.add(one);
  lacking.clear();
  assert.deepEqual([lacking.any, lacking.has(one)], [false, false]);
});

test("each missing method expires by its own time, before its entry is removed", () => {
  let nowMs = 5;
  const lacking = new MissingMethods({ ...systemClock, now: () => nowMs });
  const [earlier, later] = [methodOf(1), methodOf(2)];
  lacking.add(earlier);
  nowMs += 9_999;
  lacking.add(later);
  assert.equal(lacking.has(earlier), true);
  nowMs += 1;
  // Reading `any` would remove the expired entry, so `has` comes first.
  assert.deepEqual([lacking.has(earlier), lacking.has(later), lacking.any], [false, true, true]);
});

test("at most 1,024 missing methods are remembered, and their time can still be renewed then", () => {
  let nowMs = 5;
  const lacking = new MissingMethods({ ...systemClock, now: () => nowMs });
  const methods = Array.from({ length: 1025 }, (_, index) => methodOf(index));
  assert.deepEqual(
    methods.map((method) => lacking.add(method)).filter((added) => !added),
    [false],
  );
  nowMs += 9_999;
  assert.deepEqual([lacking.add(methods[0] as Method), lacking.has(methods[1024] as Method)], [true, false]);
  nowMs += 1;
  assert.equal(lacking.add(methods[1024] as Method), true, "the others are forgotten");
  nowMs += 9_999;
  assert.deepEqual([lacking.any, lacking.has(methods[0] as Method)], [true, false]);
});
