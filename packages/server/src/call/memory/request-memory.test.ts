// The requests here only claim their decoded size, so the tests need no small heap.
import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { chargeMemory } from "@pipit/codec/internal";
import type { CallContext, CallSource } from "@pipit/core";
import { beginDecoding, type ChargedCall, endDecoding, heapStatistics } from "@pipit/core/internal";
import { type CallScript, ScriptedCall } from "../../../test/support/listening-transport.ts";
import { cancelled, never, type Script, scriptedServer } from "../../../test/support/scripted-server.ts";
import { heapInUse } from "./request-memory.ts";

const kib = 1024;
/** Decoded requests may take a quarter of the heap, and those of one handler half of that. */
const limit = heapStatistics().limitBytes / 4;
const large = { requestSize: 128 * kib + 1 };
const dependent = { onParentCancelled(): void {} };

/** Makes a call's request take `bytes` of the heap when it is decoded. */
function decodingTo(bytes: number, more: CallScript = {}): CallScript {
  function decodeRequest(this: ScriptedCall): unknown {
    const outer = beginDecoding();
    chargeMemory(bytes / 8);
    endDecoding(outer);
    return ScriptedCall.prototype.decodeRequest.call(this);
  }
  return { ...more, decodeRequest };
}

/** A server whose calls end with the test, which then checks that they have released everything. */
async function memoryServer(t: TestContext) {
  const rig = await scriptedServer(t);
  const started: ReturnType<typeof rig.start>[] = [];
  function start(...args: Parameters<typeof rig.start>): ReturnType<typeof rig.start> {
    started.push(rig.start(...args));
    return started.at(-1) as ReturnType<typeof rig.start>;
  }
  /** Starts a stream that produces an item every `everyMs`. */
  function startStream(everyMs: number, more: CallScript): void {
    const next = () =>
      everyMs === Number.POSITIVE_INFINITY ? never() : rig.sleep(everyMs).then(() => ({ done: false }));
    start("stream", more).finish({ [Symbol.asyncIterator]: () => ({ next, return: () => ({ done: true }) }) });
  }
  async function end(): Promise<void> {
    for (const { incoming, finish } of started.toReversed()) {
      incoming.handler?.onCancel(cancelled);
      finish([]);
    }
    await rig.clock.advance(10_000);
    const running = started.filter(({ incoming }) => incoming.source.running !== 0).length;
    assert.deepEqual([heapInUse(), running, rig.clock.waitingCount], [{ decodedBytes: 0, waitingHandlers: 0 }, 0, 0]);
  }
  return { ...rig, start, startStream, [Symbol.asyncDispose]: end };
}

test("large requests wait, in order, while their handler's calls hold as much heap as is free", async (t) => {
  await using rig = await memoryServer(t);
  const { clock, start } = rig;
  const first = start("unary", decodingTo(limit / 2 - 16 * kib, large));
  const calls = [16 * kib, limit / 2, 0].map((bytes) => start("unary", decodingTo(bytes, large)));
  const hasStarted = () => calls.map((call) => call.hasStarted());
  assert.deepEqual(
    [hasStarted(), heapInUse()],
    [[true, false, false], { decodedBytes: limit / 2, waitingHandlers: 1 }],
  );
  first.finish();
  await clock.advance(1);
  assert.deepEqual(hasStarted(), [true, true, false]);
  calls[1]?.finish();
  await clock.advance(1);
  assert.deepEqual(hasStarted(), [true, true, true]);
});

test("another handler gets half of the heap that is left", async (t) => {
  await using rig = await memoryServer(t);
  rig.start("unary", decodingTo(limit / 2));
  const calls = [limit / 8, limit / 8, 0].map((bytes) => rig.start("other", decodingTo(bytes, large)));
  assert.deepEqual(
    calls.map((call) => call.hasStarted()),
    [true, true, false],
  );
});

test("a short request never waits, and neither does the only request of up to 128 KiB of a connection", async (t) => {
  await using rig = await memoryServer(t);
  const [busy, used] = [{ running: 0 }, { running: 0 }];
  rig.start("unary", decodingTo(limit / 2, { source: busy }));
  rig.call("unary", () => "", decodingTo(16 * kib, { source: used }));
  const startsAtOnce = (more: CallScript): boolean => rig.start("unary", more).hasStarted();
  for (const [more, expected] of [
    [{ requestSize: kib, source: busy }, true],
    [{ requestSize: kib + 1, source: busy }, false],
    [{ requestBytes: new Uint8Array(kib + 1), source: busy }, false],
    [{ requestSize: 128 * kib }, true],
    [{ requestSize: 128 * kib, source: used }, true],
    [large, false],
  ] as const) {
    assert.equal(startsAtOnce(more), expected, JSON.stringify(Object.keys(more)));
  }
});

test("requests that do not wait share a reserve, whose second half is for short ones", async (t) => {
  await using rig = await memoryServer(t);
  rig.start("unary", decodingTo(limit / 2));
  const first = { requestSize: kib + 1 };
  const calls = [
    decodingTo(limit / 8, first),
    decodingTo(limit / 8, first),
    decodingTo(0, first),
    decodingTo(8 * kib),
    decodingTo(8 * kib + 8),
  ].map((more) => rig.start("unary", more));
  assert.deepEqual(
    calls.map(({ incoming, hasStarted }) => incoming.error?.code ?? hasStarted()),
    [true, true, false, true, "resource_exhausted"],
  );
  assert.equal(heapInUse().decodedBytes, 0.75 * limit);
});

test("a short request leaves the reserve also if it is the last to end", async (t) => {
  await using rig = await memoryServer(t);
  for (const { finish } of [limit / 2, 16 * kib].map((bytes) => rig.start("unary", decodingTo(bytes)))) finish();
  await rig.clock.advance(1);
  assert.equal(heapInUse().decodedBytes, 0);
});

test("a call that is cancelled or times out while it waits frees its slot, and never starts", async (t) => {
  await using rig = await memoryServer(t);
  rig.start("unary", decodingTo(limit / 2));
  const [left, late] = [rig.start("unary", large), rig.start("unary", { ...large, deadlineMs: 100 })];
  left.incoming.handler?.onCancel(cancelled);
  await rig.clock.advance(1);
  assert.deepEqual([left.incoming.source.running, heapInUse().waitingHandlers], [0, 1]);
  await rig.clock.advance(200);
  assert.deepEqual([late.incoming.source.running, heapInUse().waitingHandlers], [0, 0]);
  assert.deepEqual([left.hasStarted(), late.hasStarted()], [false, false]);
});

test("idle streams that hold the heap get all waiting requests refused, and busy ones only those without a deadline", async (t) => {
  for (const [everyMs, after5s, after2min] of [
    [Number.POSITIVE_INFINITY, ["refuse", "refuse"], ["refuse", "refuse"]],
    [4000, [undefined, undefined], ["refuse", undefined]],
  ] as const) {
    await using rig = await memoryServer(t);
    rig.startStream(everyMs, decodingTo(limit / 2));
    const waiting = [large, { ...large, deadlineMs: 125_000 }].map((more) => rig.start("stream", more).incoming);
    await rig.clock.advance(5000);
    assert.deepEqual(
      waiting.map(({ ended }) => ended),
      after5s,
    );
    await rig.clock.advance(115_000);
    assert.deepEqual(
      waiting.map(({ ended }) => ended),
      after2min,
    );
  }
});

test("the idle streams of another handler are no deadlock while they leave some heap", async (t) => {
  await using rig = await memoryServer(t);
  rig.startStream(Number.POSITIVE_INFINITY, decodingTo(limit / 2));
  rig.start("unary", decodingTo(limit / 4));
  const { incoming } = rig.start("unary", large);
  await rig.clock.advance(5000);
  assert.equal(incoming.ended, undefined);
});

/** A connection that records the calls that are charged to its memory budget, and refuses requests of 1 MB. */
function chargingSource(): { source: CallSource; charged: ChargedCall[] } {
  const charged: ChargedCall[] = [];
  const memory = {
    startCall: (_bytes: number, call?: ChargedCall) => void charged.push(call as ChargedCall),
    endCall: (_bytes: number, call?: ChargedCall) => void charged.splice(charged.indexOf(call as ChargedCall), 1),
    refuses: (bytes: number) => bytes === 1e6,
  };
  return { source: { running: 0, memory }, charged };
}

test("requests above 1 KiB count in the memory budget until their handler ends, unless it refuses them", async (t) => {
  await using rig = await memoryServer(t);
  const { source, charged } = chargingSource();
  const calls = [kib, kib + 1, 1e6].map((requestSize) =>
    rig.start("unary", decodingTo(requestSize === kib ? 16 * kib : 0, { source, requestSize })),
  );
  assert.equal(charged.length, 1);
  calls[0]?.finish();
  await rig.clock.advance(1);
  assert.deepEqual(
    [charged.map(({ bytes }) => bytes), calls[2]?.incoming.error?.code],
    [[kib + 1], "resource_exhausted"],
  );
  calls[1]?.finish();
  await rig.clock.advance(1);
  assert.deepEqual(charged, []);
});

test("the memory budget learns which calls may never end, are stuck, or may wait for their cancellation", async (t) => {
  await using rig = await memoryServer(t);
  const { source, charged } = chargingSource();
  const nest: Script = (context) => (context as CallContext).addDependent?.(dependent);
  const steps: Script[] = [() => {}, ({ signal }) => signal, (context) => (nest(context), context.signal)];
  for (const step of steps) step(rig.start("unary", { ...large, source }).context());
  for (const everyMs of [Number.POSITIVE_INFINITY, 4000]) rig.startStream(everyMs, { ...large, source });
  const flags = () =>
    charged.map((call) => [call.mayNeverEnd, call.isStuck, call.mayAwaitCancellation].map(Number).join(""));
  await rig.clock.advance(4999);
  assert.deepEqual(flags(), ["000", "001", "100", "100", "100"]);
  await rig.clock.advance(1);
  assert.deepEqual(flags(), ["000", "001", "100", "110", "100"]);
});

test("a stream is not stuck while it waits for its reader or for a nested call", async (t) => {
  await using rig = await memoryServer(t);
  const { source, charged } = chargingSource();
  const unread: CallScript = {
    ...large,
    source,
    send(this: ScriptedCall) {
      this.writable = false;
    },
  };
  rig.startStream(1, unread);
  const nesting = rig.start("stream", { ...large, source });
  (nesting.context() as CallContext).addDependent?.(dependent);
  nesting.finish({ [Symbol.asyncIterator]: () => ({ next: never, return: () => ({ done: true }) }) });
  await rig.clock.advance(6000);
  assert.deepEqual(
    charged.map(({ isStuck }) => isStuck),
    [false, false],
  );
});
