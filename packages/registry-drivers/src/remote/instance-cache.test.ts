import assert from "node:assert/strict";
import { test } from "node:test";
import type { InstanceView } from "@pipit/core";
import { createInstance } from "@pipit/registry/internal";
import { InstanceCache } from "./instance-cache.ts";

const settleMs = 10_000;

test("what vanishes is dropped at once, if most of the service stays", () => {
  const known = open("a b c");
  known.update(views("a b"), 1_000);
  assert.equal(show(known), "a up, b up");
});

test("after an outage missing instances stay for a while", () => {
  const known = open("a b c");
  known.interrupt();
  known.update(views("a b d"), 50_000);
  assert.equal(show(known), "a up, b up, c up, d up");
  assert.equal(known.nextExpiryMs, 50_000 + settleMs);
  known.expire(50_000 + settleMs);
  assert.equal(show(known), "a up, b up, d up");
});

test("an instance that was draining is dropped at once, after an outage too", () => {
  const known = open("a b:draining");
  known.interrupt();
  known.update(views("a"), 1_000);
  assert.equal(show(known), "a up");
  known.update(views("a:draining"), 2_000);
  known.update([], 3_000);
  assert.equal(show(known), "");
});

test("a list that is empty for a moment changes nothing", () => {
  const known = open("a b c");
  const before = known.views();
  known.update([], 1_000);
  known.update(views("a"), 1_100);
  known.update(views("a b"), 1_200);
  known.update(views("a b c"), 1_300);
  assert.deepEqual(known.views(), before);
  assert.ok(
    known.views().every((view) => before.includes(view)),
    "the same objects, so that no reader wakes",
  );
  known.expire(100_000);
  assert.equal(show(known), "a up, b up, c up");
});

test("further lists do not prolong the time that missing instances stay", () => {
  const known = open("a b c");
  known.update([], 1_000);
  for (let nowMs = 2_000; nowMs < 11_000; nowMs += 1_000) known.update(views(`d${nowMs}:draining`), nowMs);
  assert.equal(known.nextExpiryMs, 1_000 + settleMs);
});

test("a series of outages keeps a missing instance for three periods at most", () => {
  const known = open("a b c");
  for (let nowMs = 1_000; nowMs < 3 * settleMs; nowMs += settleMs / 2) {
    known.interrupt();
    known.update(views("a b"), nowMs);
  }
  assert.equal(show(known), "a up, b up, c up");
  assert.equal(known.nextExpiryMs, 1_000 + 3 * settleMs);
  known.expire(1_000 + 3 * settleMs);
  assert.equal(show(known), "a up, b up");
});

test("a service that stays empty is stale, and then forgotten", () => {
  const known = open("a b");
  known.update([], 1_000);
  assert.equal(show(known), "a up, b up");
  known.expire(known.nextExpiryMs as number);
  assert.equal(show(known), "a stale, b stale");
  known.expire(known.nextExpiryMs as number);
  assert.equal(show(known), "");
  assert.equal(known.nextExpiryMs, undefined);
});

test("instances that the server reports as leaving are no outage, however many they are", () => {
  const known = open("a b c");
  known.interrupt();
  known.update(views("c"), 1_000, new Set(["a", "b", "c"]));
  assert.equal(show(known), "c up");
  known.update([], 2_000);
  assert.equal(show(known), "");
  assert.equal(known.nextExpiryMs, undefined);
});

function open(names: string): InstanceCache {
  const known = new InstanceCache({ settleMs });
  known.update(views(names), 0);
  return known;
}

/** `a:draining b` */
function views(names: string): InstanceView[] {
  return names.split(" ").map((name) => {
    const [id, state = "up"] = name.split(":") as [string, "up" | "draining" | undefined];
    return Object.freeze({ ...createInstance({ id, service: "s", host: "h", port: 1 }, 1), state });
  });
}

function show(known: InstanceCache): string {
  const texts = known.views().map(({ id, state }) => `${id} ${state}`);
  return texts.sort().join(", ");
}
