import assert from "node:assert/strict";
import { test } from "node:test";
import { type Attachments, readReplyAttachments, readRequestAttachments } from "./attachments.ts";

const attachments = (entries: Record<string, string>): Attachments => new Map(Object.entries(entries));

const sent = (): Attachments => attachments({ user: "ann", baggage: "x".repeat(100), tenant: "acme", zone: "eu" });
const charge = { service: "demo.Bank", name: "charge" };

test("a request whose attachments exceed the size limit is refused", () => {
  assert.throws(() => readRequestAttachments(sent(), charge, 30), { code: "resource_exhausted", handled: "no" });
  assert.equal(readRequestAttachments(sent(), charge, 200).metadata?.size, 4);
});

test("of an exception, only the attachments that exceed the size limit are dropped", () => {
  const { trailers } = readReplyAttachments(sent(), 30, true);
  assert.deepEqual(Object.fromEntries(trailers ?? []), { user: "ann", tenant: "acme" });
});

test("the call fields that were meant for another method are ignored, except the tag and the criticality", () => {
  const read = (more: Record<string, string>): unknown[] => {
    const own = { pipit: "1", "pipit-key": "k", "pipit-attempt": "2", "pipit-tag": "gray", "pipit-criticality": "2" };
    const fields = readRequestAttachments(attachments({ ...own, ...more }), charge);
    return [fields.isPipitClient, fields.idempotencyKey, fields.attempt, fields.tag, fields.criticality];
  };
  const copied = { "pipit-method": "demo.Shop/pay", "pipit-original-key": "k" };
  assert.deepEqual(read({}), [true, "k", 2, "gray", 2]);
  assert.deepEqual(read({ ...copied, "pipit-method": "demo.Bank/charge" }), [true, "k", 2, "gray", 2]);
  assert.deepEqual(read(copied), [false, undefined, 1, "gray", 2]);
  assert.deepEqual(read({ ...copied, "pipit-key": "own" }), [false, "own", 1, "gray", 2]);
});

test("the call fields are a copy if Java has named its application, also for the same method", () => {
  const keyOf = (more: Record<string, string>): string | undefined => {
    const own = { pipit: "1", "pipit-method": "demo.Bank/charge", "pipit-key": "k", "pipit-original-key": "k" };
    return readRequestAttachments(attachments({ ...own, ...more }), charge).idempotencyKey;
  };
  assert.equal(keyOf({ "remote.application": "shop" }), undefined);
  assert.equal(keyOf({ "remote.application": "shop", "pipit-original-application": "front" }), undefined);
  assert.equal(keyOf({ "remote.application": "shop", "pipit-original-application": "shop" }), "k");
});

test("the key of a grpc() client, which names no method, is a copy if Java has named its application", () => {
  const keyOf = (more: Record<string, string>): string | undefined =>
    readRequestAttachments(attachments({ "pipit-key": "k", "remote.application": "shop", ...more }), charge)
      .idempotencyKey;
  assert.equal(keyOf({ "pipit-original-key": "k" }), undefined);
  assert.equal(keyOf({ "pipit-original-key": "caller's" }), "k");
  assert.equal(keyOf({}), "k");
});
