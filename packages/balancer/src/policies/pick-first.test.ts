import assert from "node:assert/strict";
import { test } from "node:test";
import { pickFirst } from "@pipit/balancer";
import { answer, endpoints, fail, lettered, take, weighted } from "../../test/support/fixtures.ts";
import { Testbed } from "../../test/support/testbed.ts";

test("pick first stays with the first endpoint", () => {
  const balancer = pickFirst();
  balancer.update(endpoints(3));
  assert.deepEqual(take(balancer, 3), ["e0", "e0", "e0"]);
});

test("pick first moves on when a call fails, and stays there", () => {
  const balancer = pickFirst();
  balancer.update(endpoints(3));
  fail(balancer.pick());
  assert.deepEqual(take(balancer, 3), ["e1", "e1", "e1"]);
});

test("when all have failed, pick first goes round", () => {
  const balancer = pickFirst();
  balancer.update(endpoints(3));
  const tried = Array.from({ length: 4 }, () => {
    const pick = balancer.pick();
    fail(pick);
    return pick?.endpoint.id;
  });
  assert.deepEqual(tried, ["e0", "e1", "e2", "e0"]);
});

test("an excluded first endpoint is passed over for that call only", () => {
  const balancer = pickFirst();
  balancer.update(endpoints(3));
  assert.deepEqual(take(balancer, 1, { exclude: ({ id }) => id === "e0" }), ["e1"]);
  assert.deepEqual(take(balancer, 1), ["e0"]);
});

test("pick first keeps its endpoint when the list changes around it", () => {
  const balancer = pickFirst();
  balancer.update(endpoints(3));
  fail(balancer.pick());
  answer(balancer.pick());
  balancer.update([{ id: "z", address: "z:1" }, ...endpoints(3)]);
  assert.deepEqual(take(balancer, 2), ["e1", "e1"]);
});

test("pick first moves to the next endpoint whose last call did not fail, or else to the very next", () => {
  for (const [failed, expected] of [
    ["b", "c"],
    ["bc", "d"],
    ["bcd", "e"],
    ["bcde", "a"],
    ["abcde", "c"],
  ] as const) {
    const bed = new Testbed(pickFirst, weighted(1, 1, 1, 1, 1));
    bed.call("a", { result: "failed" });
    assert.equal(bed.choose(), "b");
    bed.call("a");
    for (const id of failed) bed.call(id, { result: "failed" });
    assert.equal(bed.choose(), expected, `${failed} failed`);
  }
});

test("pick first stays with the standby when the first endpoint was suspect between two calls", () => {
  const balancer = pickFirst();
  for (const state of ["up", "suspect", "up"] as const) balancer.update(lettered({ state }, {}));
  assert.deepEqual(take(balancer, 1), ["b"]);
});
