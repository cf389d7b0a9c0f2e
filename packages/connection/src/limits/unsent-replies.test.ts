// Runs in its own process: it replaces the size of the machine's memory.
import assert from "node:assert/strict";
import { test, type TestContext } from "node:test";
import v8 from "node:v8";
import { UnsentReplies } from "./unsent-replies.ts";

const kib = 1024;
const mib = 1024 * kib;

/** A process in a container, which holds `ownBytes` and the replies that its connections have kept. */
function container(
  t: TestContext,
  ownBytes: number,
  limitBytes = 512 * mib,
): { connect(): UnsentReplies; usedBytes(): number } {
  const connections: UnsentReplies[] = [];
  const usedBytes = (): number => connections.reduce((sum, { bytes }) => sum + bytes, ownBytes);
  t.mock.method(process, "constrainedMemory", () => limitBytes);
  t.mock.method(process.memoryUsage, "rss", usedBytes);
  t.after(() => connections.forEach((connection) => connection.close()));
  return { usedBytes, connect: () => connections[connections.push(new UnsentReplies(() => 0)) - 1] as UnsentReplies };
}

/** Adds replies that are never read, until one is refused. Returns how many were kept. */
function fill(replies: UnsentReplies, size: number, count = 4096): number {
  let kept = 0;
  for (; kept < count && replies.hasRoom(size); kept++) replies.heldBytes += size;
  return kept;
}

for (const size of [5 * kib, 30 * kib, 64 * kib, mib, 4 * mib]) {
  test(`any number of frozen clients leave memory free, with replies of ${size} bytes`, (t) => {
    const { connect, usedBytes } = container(t, 80 * mib);
    for (let i = 0; i < 100; i++) fill(connect(), size);
    assert.ok(usedBytes() < 384 * mib, `${usedBytes() / mib} MiB`);
  });
}

test("five frozen clients leave room for a client that reads", (t) => {
  const { connect } = container(t, 80 * mib);
  for (let i = 0; i < 5; i++) fill(connect(), mib);
  assert.equal(fill(connect(), mib, 4), 4);
});

test("connections with one reply each are refused too, the largest replies first", (t) => {
  const { connect, usedBytes } = container(t, 80 * mib);
  for (let i = 0; i < 600; i++) fill(connect(), mib, 1);
  assert.ok(usedBytes() < 384 * mib, `${usedBytes() / mib} MiB`);
  assert.ok(connect().hasRoom(500 * kib));
});

test("a process whose cache fills its memory sends a burst, and a single reply of any size", (t) => {
  const { connect } = container(t, 400 * mib);
  assert.ok(connect().hasRoom(100 * mib));
  assert.equal(fill(connect(), mib, 25), 25);
});

test("a container of 256 MiB sends a burst that leaves a quarter of it free, and refuses a larger one", (t) => {
  const { connect, usedBytes } = container(t, 80 * mib, 256 * mib);
  const replies = connect();
  assert.equal(fill(replies, mib, 110), 110);
  fill(replies, mib);
  assert.ok(usedBytes() < 200 * mib, `${usedBytes() / mib} MiB`);
});

test("the first reply after a frozen client has left, or has read its replies, is kept", (t) => {
  const { connect } = container(t, 500 * mib);
  for (const recover of [
    (replies: UnsentReplies) => replies.close(),
    (replies: UnsentReplies) => (replies.heldBytes = 0),
  ]) {
    const frozen = Array.from({ length: 30 }, connect);
    for (const replies of frozen) fill(replies, 5 * kib);
    assert.ok(!connect().hasRoom(100 * kib));
    frozen.forEach(recover);
    assert.ok(connect().hasRoom(100 * kib));
  }
});

const skip = ("Bun" in globalThis || "Deno" in globalThis) && "only Node has minor collections on demand";

test("refused replies cause garbage collections only if the memory is almost gone, and kept ones never", {
  skip,
}, (t) => {
  const { connect } = container(t, 80 * mib);
  const [frozen, healthy] = [connect(), connect()];
  fill(frozen, mib);
  function collections(replies: UnsentReplies, isKept: boolean): string[] {
    const profiler = new v8.GCProfiler();
    profiler.start();
    for (let i = 0; i < 400; i++) assert.equal(replies.hasRoom(mib), isKept);
    return profiler.stop().statistics.map(({ gcType }) => gcType);
  }
  // V8 also collects the garbage of the test itself.
  assert.ok(collections(frozen, false).length < 50);
  t.mock.method(process, "constrainedMemory", () => 400 * mib);
  const types = collections(frozen, false);
  assert.ok(types.length >= 100 && types.length < 150, `${types.length} collections`);
  // V8 runs a major collection instead of a minor one when that is due.
  assert.ok(types.filter((type) => type !== "Scavenge").length < 10, types.join());
  assert.ok(collections(healthy, true).length < 50);
});
