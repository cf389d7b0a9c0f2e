import assert from "node:assert/strict";
import { mock, test } from "node:test";
import type { RpcError } from "@pipit/core";
import { virtualClock } from "@pipit/simulation";
import { memoryReplyStore } from "./memory-reply-store.ts";
import type { ReplyClaim, ReplyClaimRequest } from "./reply-store.ts";

const request: ReplyClaimRequest = {
  caller: "alice",
  owner: "alice",
  method: "a/b",
  key: "k",
  requestDigest: "d",
  remainingMs: 1000,
};
// Stores this small warn at once. The warning is tested in memory-reply-store.long.test.ts.
mock.method(process, "emitWarning", () => {});

/** The prototype of the iterators over maps. */
const mapIterator = Object.getPrototypeOf(new Map().entries()) as { next: Iterator<unknown>["next"] };

const reply = { type: "reply", bytes: new Uint8Array(10) } as const;

function claimed(claim: unknown): Extract<ReplyClaim, { type: "claimed" }> {
  const answer = claim as ReplyClaim;
  assert.ok(answer.type === "claimed", answer.type);
  return answer;
}

test("a key is claimed once; later claims wait for its reply, then get it", async () => {
  const store = memoryReplyStore({ clock: virtualClock() });
  const first = claimed(store.claim(request));
  const second = store.claim(request) as ReplyClaim;
  assert.ok(second.type === "running");
  void first.commit(reply);
  assert.equal(await second.reply, reply);
  assert.deepEqual(store.claim(request), { type: "replied", reply });
});

test("a released key can be claimed again, takes no space, and calls that wait for it get a retryable error", async () => {
  const store = memoryReplyStore({ clock: virtualClock(), maxEntries: 1 });
  const first = claimed(store.claim(request));
  const second = store.claim(request) as ReplyClaim;
  assert.ok(second.type === "running");
  void first.release?.();
  await assert.rejects(Promise.resolve(second.reply), { code: "unavailable" });
  void claimed(store.claim({ ...request, key: "other" })).release?.();
  await claimed(store.claim(request)).commit(reply);
  assert.deepEqual(store.claim(request), { type: "replied", reply });
});

test("at most 64 repeated calls wait for a running one, and the oldest beyond that get a retryable error", async () => {
  const store = memoryReplyStore({ clock: virtualClock() });
  const first = claimed(store.claim(request));
  const replies = Array.from({ length: 66 }, () => {
    const later = store.claim(request) as ReplyClaim;
    assert.ok(later.type === "running");
    return Promise.resolve(later.reply);
  });
  void first.commit(reply);
  const ends = await Promise.allSettled(replies);
  const given = ends.map((end) => (end.status === "rejected" ? failureOf(end.reason as RpcError) : end.value));
  assert.deepEqual(given.slice(0, 2), ["resource_exhausted after 1000", "resource_exhausted after 1000"]);
  assert.ok(given.slice(2).every((value) => value === reply));
});

const failureOf = ({ code, retryAfterMs }: RpcError): string => `${code} after ${retryAfterMs}`;

test("calls differ by caller, method and key, whatever characters these contain", () => {
  const store = memoryReplyStore({ clock: virtualClock() });
  for (const part of [{}, { caller: 'alice","a/b' }, { method: "a/c" }, { key: "k2" }, { caller: "", key: "alice" }]) {
    claimed(store.claim({ ...request, ...part }));
  }
  assert.equal((store.claim({ ...request, requestDigest: "other" }) as ReplyClaim).type, "mismatch");
});

test("a time given as text, as from the environment, is a number of milliseconds", async () => {
  const clock = virtualClock();
  await clock.advance(1.5);
  const store = memoryReplyStore({ clock, ttlMs: "600000" as unknown as number });
  void claimed(store.claim(request)).commit(reply);
  await clock.advance(599_000);
  assert.deepEqual(store.claim(request), { type: "replied", reply });
});

test("an entry expires after ttlMs, but not earlier than a minute after the deadline of its call", async () => {
  const clock = virtualClock();
  const store = memoryReplyStore({ clock, ttlMs: 100 });
  await claimed(store.claim(request)).commit(reply);
  await clock.advance(60_999);
  assert.equal((store.claim(request) as ReplyClaim).type, "replied");
  await clock.advance(2);
  claimed(store.claim(request));
});

test("an entry with a late deadline does not keep others from expiring, and a full store says when the next one expires", async () => {
  const clock = virtualClock();
  const store = memoryReplyStore({ clock, maxEntries: 3 });
  await claimed(store.claim({ ...request, key: "long", remainingMs: 2 ** 53 })).commit(reply);
  await claimed(store.claim({ ...request, key: "short" })).commit(reply);
  await claimed(store.claim({ ...request, key: "shorter" })).commit(reply);
  const refused = store.claim({ ...request, key: "new" }) as ReplyClaim;
  assert.ok(refused.type === "full" && refused.retryAfterMs <= 600_001);
  await clock.advance(600_001);
  claimed(store.claim({ ...request, key: "new" }));
  assert.equal((store.claim({ ...request, key: "long" }) as ReplyClaim).type, "replied");
  claimed(store.claim({ ...request, key: "short" }));
});

test("a store that is full by entries or bytes refuses new calls, and removes no entry before its time", async () => {
  const clock = virtualClock();
  const byCount = memoryReplyStore({ clock, maxEntries: 2 });
  claimed(byCount.claim({ ...request, key: "running" }));
  await claimed(byCount.claim(request)).commit(reply);
  const refused = byCount.claim({ ...request, key: "new" }) as ReplyClaim;
  assert.ok(refused.type === "full" && refused.retryAfterMs > 0);
  assert.equal((byCount.claim(request) as ReplyClaim).type, "replied");
  await clock.advance(600_001);
  claimed(byCount.claim({ ...request, key: "new" }));
  const byBytes = memoryReplyStore({ clock, maxBytes: 2000 });
  await claimed(byBytes.claim(request)).commit({ type: "reply", bytes: new Uint8Array(1900) });
  assert.equal((byBytes.claim({ ...request, key: "new" }) as ReplyClaim).type, "full");
});

test("a store that is full by bytes drops the oldest replies whose callers cannot wait any more, and keeps their keys", async () => {
  const clock = virtualClock();
  const store = memoryReplyStore({ clock, maxBytes: 9_000 });
  const large = { type: "reply", bytes: new Uint8Array(4_000) } as const;
  const call = (key: string, remainingMs = 1_000) => store.claim({ ...request, key, remainingMs }) as ReplyClaim;
  await claimed(call("patient", 60_000)).commit(large);
  await claimed(call("old")).commit(large);
  assert.equal(call("new").type, "full");
  await clock.advance(1_000);
  await claimed(call("new")).commit(reply);
  const old = call("old");
  assert.ok(old.type === "replied" && old.reply.type === "error" && old.reply.code === "data_loss");
  assert.deepEqual(call("patient"), { type: "replied", reply: large });
  assert.equal((store.claim({ ...request, key: "old", requestDigest: "other" }) as ReplyClaim).type, "mismatch");
});

test("20 calls a second with replies of 10 kB fill no store, however long they go on", async () => {
  const clock = virtualClock();
  const store = memoryReplyStore({ clock });
  const large = { type: "reply", bytes: new Uint8Array(10_000) } as const;
  for (let call = 0; call < 20 * 60 * 12; call++) {
    if (call % 20 === 0) await clock.advance(1_000);
    await claimed(store.claim({ ...request, key: `${call}`, remainingMs: 10_000 })).commit(large);
  }
});

test("a caller can fill only its share of the store, by entries or bytes, and has capacity again when its entries expire", async () => {
  const clock = virtualClock();
  const reply = { type: "reply", bytes: new Uint8Array(1000) } as const;
  for (const options of [{ maxEntries: 100 }, { maxBytes: 200_000 }]) {
    const store = memoryReplyStore({ clock, ...options });
    let calls = 0;
    const callUntilFull = async (owner: string): Promise<number> => {
      for (let count = 0; ; count++) {
        const claim = store.claim({
          ...request,
          caller: owner,
          owner,
          key: `${calls++}`,
        }) as ReplyClaim;
        if (claim.type === "full") return count;
        await claimed(claim).commit(reply);
      }
    };
    const greedy = await callUntilFull("greedy");
    assert.ok(greedy >= 90 && greedy <= 102, `${greedy}`);
    assert.ok((await callUntilFull("modest")) >= 3);
    assert.equal(await callUntilFull("greedy"), 0);
    await clock.advance(600_001);
    assert.equal(await callUntilFull("greedy"), greedy);
  }
});

test("the time of a claim does not depend on the number of running calls", () => {
  // Counts iteration over all maps in the process, so the runtime may add a few steps.
  const steps = (running: number): number => {
    let nowMs = 0;
    const store = memoryReplyStore({ clock: { ...virtualClock(), now: () => nowMs } });
    for (let i = 0; i < running; i++) claimed(store.claim({ ...request, key: `running ${i}` }));
    let count = 0;
    const { next } = mapIterator;
    mapIterator.next = function (this: Iterator<unknown>) {
      count++;
      return next.call(this);
    };
    try {
      for (let i = 0; i < 100; i++) void claimed(store.claim({ ...request, key: `${i}` })).commit(reply);
      nowMs = 600_001;
      for (let i = 0; i < 100; i++) claimed(store.claim({ ...request, key: `${i}` }));
    } finally {
      mapIterator.next = next;
    }
    return count;
  };
  const [few, many] = [steps(10), steps(1000)];
  assert.ok(many < few + 100, `${few} steps beside 10 calls, ${many} beside 1,000`);
});

test("options that leave no capacity at all are refused by name", () => {
  for (const name of ["ttlMs", "maxEntries", "maxBytes"]) {
    for (const value of [0, -1, Number.NaN])
      assert.throws(() => memoryReplyStore({ [name]: value }), { name: "RangeError", message: new RegExp(name) });
  }
});
