import assert from "node:assert/strict";
import { test, type TestContext } from "node:test";
import { setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";
import { virtualClock } from "@pipit/simulation";
import { memoryReplyStore, type MemoryReplyStoreOptions } from "./memory-reply-store.ts";
import type { ReplyClaim } from "./reply-store.ts";

/** A store under load from one caller, and the warnings that it has emitted. */
function loadedStore(t: TestContext, options: MemoryReplyStoreOptions = {}, keyLength = 36) {
  let nowMs = 0;
  let calls = 0;
  const warnings: string[] = [];
  t.mock.method(process, "emitWarning", (text: string) => void warnings.push(text));
  const store = memoryReplyStore({ ...options, clock: { ...virtualClock(), now: () => nowMs } });
  const claim = (call: number): ReplyClaim => {
    const key = String(call).padStart(keyLength, "0");
    const digest = (): string => Buffer.from(key).toString("hex", keyLength - 32);
    const digests = { requestDigest: digest(), valueDigest: digest() };
    const names = { caller: "ada", owner: "caller ada", method: "example.Shop/pay", key };
    return store.claim({ ...names, ...digests, remainingMs: 10_000 }) as ReplyClaim;
  };
  /** Makes a new call. Returns whether the store had capacity. */
  const call = (bytes: Uint8Array): boolean => {
    const answer = claim(calls++);
    if (answer.type === "claimed") void answer.commit({ type: "reply", bytes });
    return answer.type === "claimed";
  };
  const run = (perSecond: number, seconds: number, replyBytes: number): void => {
    const bytes = new Uint8Array(replyBytes);
    for (let i = 0; i < perSecond * seconds; i++, nowMs += 1000 / perSecond) assert.ok(call(bytes), `${nowMs} ms`);
  };
  return { warnings, claim, call, run };
}

test("by default one caller can make 200 calls a second for ever, and replies of 256 bytes are all kept", (t) => {
  const { warnings, claim, run } = loadedStore(t);
  run(200, 1300, 256);
  assert.deepEqual(claim(200 * 701), { type: "replied", reply: { type: "reply", bytes: new Uint8Array(256) } });
  assert.deepEqual(warnings, []);
});

test("by default 200 calls a second with replies of 4 kB are not refused, and the warning names maxBytes", (t) => {
  const { warnings, run } = loadedStore(t);
  run(200, 650, 4000);
  assert.equal(warnings.length, 1);
  assert.match(warnings[0] ?? "", /raise maxBytes from 167772160, or lower ttlMs/);
});

test("a store that fills up warns once, before it refuses a call", (t) => {
  const { warnings, call, run } = loadedStore(t);
  run(240, 560, 10);
  assert.equal(warnings.length, 0);
  run(240, 10, 10);
  assert.match(warnings[0] ?? "", /nearly full.*raise maxEntries from 150000, or lower ttlMs from 600000/);
  while (call(new Uint8Array(10)));
  assert.equal(warnings.length, 1);
});

/** Bytes in use after garbage collection. */
function used(): number {
  setFlagsFromString("--expose-gc");
  const collect = runInNewContext("gc") as () => void;
  collect();
  collect();
  const { heapUsed, arrayBuffers } = process.memoryUsage();
  return heapUsed + arrayBuffers;
}

test("by default a full store leaves a third of a 256 MB heap free, also with the longest keys", (t) => {
  const { call, claim } = loadedStore(t, {}, 256);
  const before = used();
  while (call(new Uint8Array(64)));
  const bytes = used() - before;
  assert.ok(bytes < 170_000_000, `${bytes}`);
  assert.equal(claim(0).type, "replied");
});

test("a full store uses about maxBytes of memory, also if its replies were views of large buffers", (t) => {
  const maxBytes = 20_000_000;
  const { call, claim } = loadedStore(t, { maxBytes });
  const before = used();
  while (call(new Uint8Array(4096).subarray(0, 100)));
  const bytes = used() - before;
  assert.ok(bytes < maxBytes && bytes > maxBytes / 2, `${bytes}`);
  assert.equal(claim(0).type, "replied");
});
