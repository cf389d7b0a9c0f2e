import assert from "node:assert/strict";
import { test, type TestContext } from "node:test";
import { setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";
import type { RpcError } from "@pipit/core";
import { virtualClock } from "@pipit/simulation";
import { memoryReplyStore } from "./memory-reply-store.ts";
import type { ReplyClaim, ReplyClaimRequest, StoredReply } from "./reply-store.ts";

const request: ReplyClaimRequest = {
  caller: "alice",
  owner: "alice",
  method: "a/b",
  key: "k",
  requestDigest: "d",
  remainingMs: 1000,
};

/** Small stores soon warn that they are nearly full. */
function captureWarnings(t: TestContext) {
  return t.mock.method(process, "emitWarning", () => {});
}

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

test("a released key can be claimed again, takes no space, and calls that wait for it get a retryable error", async (t) => {
  captureWarnings(t);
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
  await clock.advance(1);
  await claimed(store.claim({ ...request, remainingMs: Infinity })).commit(reply);
  await clock.advance(100);
  claimed(store.claim(request));
});

test("an entry with a late deadline does not keep others from expiring, and a full store says when the next one expires", async (t) => {
  captureWarnings(t);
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

test("a store that is full by entries or bytes refuses new calls, and removes no entry before its time", async (t) => {
  captureWarnings(t);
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

test("a store that is full by bytes drops the oldest replies whose callers cannot wait any more, and keeps their keys", async (t) => {
  captureWarnings(t);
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

test("20 calls a second with replies of 10 kB fill no store, however long they go on", async (t) => {
  captureWarnings(t);
  const clock = virtualClock();
  const store = memoryReplyStore({ clock });
  const large = { type: "reply", bytes: new Uint8Array(10_000) } as const;
  for (let call = 0; call < 20 * 60 * 12; call++) {
    if (call % 20 === 0) await clock.advance(1_000);
    await claimed(store.claim({ ...request, key: `${call}`, remainingMs: 10_000 })).commit(large);
  }
});

test("a caller can fill only its share of the store, by entries or bytes, and has capacity again when its entries expire", async (t) => {
  captureWarnings(t);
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

test("a running call refuses another request with its key", () => {
  const store = memoryReplyStore({ clock: virtualClock() });
  claimed(store.claim({ ...request, valueDigest: "v" }));
  const typeOf = (valueDigest: string) =>
    (store.claim({ ...request, requestDigest: "e", valueDigest }) as ReplyClaim).type;
  assert.deepEqual([typeOf("v"), typeOf("w")], ["running", "mismatch"]);
});

test("a full store asks for a retry when its first entry expires, or after ttlMs if all calls are running", async (t) => {
  captureWarnings(t);
  const clock = virtualClock();
  const store = memoryReplyStore({ clock, maxEntries: 1, ttlMs: 100_000 });
  const other = () => store.claim({ ...request, key: "other" });
  const first = claimed(store.claim(request));
  assert.deepEqual(other(), { type: "full", retryAfterMs: 100_000 });
  await first.commit(reply);
  await clock.advance(40_000.5);
  assert.deepEqual(other(), { type: "full", retryAfterMs: 60_000 });
  await clock.advance(59_999);
  assert.deepEqual(other(), { type: "full", retryAfterMs: 1 });
  await clock.advance(0.5);
  claimed(other());
});

test("an entry counts with its key and its reply or error, until it is released or has expired", async (t) => {
  captureWarnings(t);
  const failure = { type: "error", code: "aborted", message: "m".repeat(100) } as const;
  /** The size of an entry of `request` without a reply, and of an empty reply. */
  const [entryBytes, replyBytes] = [528 + 2 * '["alice","a/b","k"]'.length, 280];
  for (const [stored, contentBytes] of [
    [reply, 10],
    [failure, 200],
    [{ ...failure, data: new Uint8Array(50) }, 250],
  ] as const) {
    for (const missingBytes of [0, 1]) {
      const clock = virtualClock();
      const store = memoryReplyStore({ clock, maxBytes: 2 * entryBytes + replyBytes + contentBytes - missingBytes });
      for (let round = 0; round < 3; round++) {
        await claimed(store.claim(request)).release?.();
        await claimed(store.claim(request)).commit(stored);
        const second = store.claim({ ...request, caller: "bobby", owner: "bobby" }) as ReplyClaim;
        assert.equal(second.type, missingBytes === 0 ? "claimed" : "full");
        if (second.type === "claimed") await second.release?.();
        await clock.advance(600_000);
      }
    }
  }
});

test("a store whose bytes are all taken by running calls is full", () => {
  const store = memoryReplyStore({ clock: virtualClock(), maxBytes: 1000 });
  claimed(store.claim(request));
  assert.equal((store.claim({ ...request, key: "other" }) as ReplyClaim).type, "full");
});

test("a dropped reply frees its bytes only once", async (t) => {
  captureWarnings(t);
  const clock = virtualClock();
  const store = memoryReplyStore({ clock, maxBytes: 5000 });
  const call = (key: string) => store.claim({ ...request, key }) as ReplyClaim;
  const large = { type: "reply", bytes: new Uint8Array(4000) } as const;
  for (let round = 0; round < 2; round++) {
    await claimed(call("old")).commit(large);
    assert.equal(call("new").type, "full");
    await clock.advance(1000);
    await claimed(call("new")).release?.();
    await clock.advance(600_000);
  }
});

test("a caller gets its whole share back by releasing its calls, and keeps what it still holds", async () => {
  const store = memoryReplyStore({ clock: virtualClock(), maxEntries: 100 });
  let keys = 0;
  const claimUntilFull = () => {
    const claims = [];
    while (claims.length <= 100) {
      const claim = store.claim({ ...request, key: `${keys++}` }) as ReplyClaim;
      if (claim.type !== "claimed") break;
      claims.push(claim);
    }
    return claims;
  };
  const claims = claimUntilFull();
  assert.equal(claims.length, 94);
  for (const claim of claims.splice(0, 10)) await claim.release?.();
  claims.push(...claimUntilFull());
  assert.equal(claims.length, 94);
  for (const claim of claims.slice(1)) await claim.release?.();
  assert.equal(claimUntilFull().length, 93);
});

test("a caller gets back as many entries as have expired", async (t) => {
  captureWarnings(t);
  const clock = virtualClock();
  const store = memoryReplyStore({ clock, maxEntries: 100 });
  const call = (key: number) => store.claim({ ...request, key: `${key}` }) as ReplyClaim;
  for (let key = 0; key < 10; key++) await claimed(call(key)).commit(reply);
  for (let key = 10; key < 94; key++) claimed(call(key));
  await clock.advance(600_000);
  for (let key = 94; key < 104; key++) claimed(call(key));
  assert.equal(call(104).type, "full");
});

test("a new call drops as many old replies as it needs", async (t) => {
  captureWarnings(t);
  const clock = virtualClock();
  const store = memoryReplyStore({ clock, maxBytes: 10_000 });
  const [small, large] = ["small", "large"].map((key, i) => store.claim({ ...request, key, remainingMs: i }));
  await claimed(small).commit(reply);
  await claimed(large).commit({ type: "reply", bytes: new Uint8Array(10_000) });
  await clock.advance(1);
  claimed(store.claim(request));
});

test("nothing of an expired entry or of its caller stays in memory", async () => {
  setFlagsFromString("--expose-gc");
  const clock = virtualClock();
  const store = memoryReplyStore({ clock });
  /** The entry refers to its caller's share, and that to the caller's name. Only an object can be observed. */
  function callAs(name: object): WeakRef<object> {
    void claimed(store.claim({ ...request, owner: name as never })).commit(reply);
    return new WeakRef(name);
  }
  const owner = (() => callAs({}))();
  await clock.advance(600_000);
  claimed(store.claim(request));
  await new Promise(setImmediate);
  (runInNewContext("gc") as () => void)();
  assert.deepEqual([owner.deref(), (store.claim(request) as ReplyClaim).type], [undefined, "running"]);
});

test("bytes that are a view are copied, so that the store keeps no larger buffer alive", async () => {
  const store = memoryReplyStore({ clock: virtualClock() });
  const storedAs = async (key: string, given: StoredReply): Promise<StoredReply> => {
    await claimed(store.claim({ ...request, key })).commit(given);
    return (store.claim({ ...request, key }) as Extract<ReplyClaim, { type: "replied" }>).reply;
  };
  const view = Uint8Array.of(1, 2, 3).subarray(1);
  const failure = { type: "error", code: "aborted", message: "m" } as const;
  for (const given of [
    { type: "reply", bytes: view },
    { ...failure, data: view },
  ] as const) {
    const stored = await storedAs(given.type, given);
    assert.equal((stored.type === "reply" ? stored.bytes : stored.data)?.buffer.byteLength, 2);
    assert.deepEqual(stored, given);
  }
  assert.deepEqual(await storedAs("no data", failure), failure);
});

test("running calls count towards the warning", async (t) => {
  const warn = captureWarnings(t);
  const store = memoryReplyStore({ clock: virtualClock(), maxEntries: 10 });
  for (let key = 0; key < 8; key++) claimed(store.claim({ ...request, key: `${key}` }));
  await claimed(store.claim(request)).commit(reply);
  assert.equal(warn.mock.callCount(), 1);
});

test("a store warns once when it reaches 90 % of a limit, and names that limit", async (t) => {
  const warn = captureWarnings(t);
  // With its reply, each entry takes 856 bytes.
  for (const [name, limit] of [
    ["maxEntries", 10],
    ["maxBytes", 8560],
  ] as const) {
    warn.mock.resetCalls();
    const store = memoryReplyStore({ clock: virtualClock(), [name]: limit });
    const counts: number[] = [];
    for (let key = 0; key < 10; key++) {
      await claimed(store.claim({ ...request, owner: `${key}`, key: `${key}` })).commit(reply);
      counts.push(warn.mock.callCount());
    }
    assert.deepEqual(counts, [0, 0, 0, 0, 0, 0, 0, 0, 1, 1]);
    const [text, type] = warn.mock.calls[0]?.arguments ?? [];
    assert.match(String(text), new RegExp(`nearly full.*raise ${name} from ${limit}, or lower ttlMs from 600000`));
    assert.equal(type, "PipitWarning");
  }
});

test("by default a store has 150,000 entries and 160 MiB", async (t) => {
  const warn = captureWarnings(t);
  const byCount = memoryReplyStore({ clock: virtualClock() });
  for (let key = 1; key < 135_000; key++) void byCount.claim({ ...request, key: `${key}` });
  await claimed(byCount.claim(request)).commit(reply);
  const byBytes = memoryReplyStore({ clock: virtualClock() });
  await claimed(byBytes.claim(request)).commit({ type: "reply", bytes: new Uint8Array(144 * 2 ** 20) });
  const limits = warn.mock.calls.map(({ arguments: [text] }) => /raise (.*),/.exec(String(text))?.[1]);
  assert.deepEqual(limits, ["maxEntries from 150000", `maxBytes from ${160 * 2 ** 20}`]);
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
