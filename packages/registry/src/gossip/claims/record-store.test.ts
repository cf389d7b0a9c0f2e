import assert from "node:assert/strict";
import { test } from "node:test";
import { setImmediate } from "node:timers/promises";
import { setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";
import { seededRandom } from "@pipit/simulation";
import { Reader, Writer } from "../wire/bytes.ts";
import type { Member } from "../node/members.ts";
import { emptyUpdate, tagHighOf, tagLowOf, writeRecord } from "../wire/messages.ts";
import { Node } from "../node/node.ts";
import { RecordStore } from "./record-store.ts";
import type { GossipEvent } from "../interface/types.ts";

test("a forgotten member is garbage-collected, even if the records that it announced never came", async () => {
  const effects = { datagram: () => {}, stream: () => {}, wake: () => {}, event: () => {} };
  const node = new Node({ id: "a", address: "10.0.0.1:1", generation: 1 }, seededRandom(1), effects);
  const recordStore = new RecordStore(node);
  const forgotten = Array.from({ length: 100 }, (_, index) => {
    const owner = addWithRequestedRecords(node, recordStore, `b${index}`);
    recordStore.forget(owner);
    node.table.remove(owner, 2);
    return new WeakRef(owner);
  });
  await setImmediate();
  collectGarbage();
  const stillHeld = forgotten.filter((ref) => ref.deref() !== undefined).length;
  assert.ok(stillHeld <= 1, `${stillHeld} of 100 are still in memory`); // the engine may keep the last in a register
});

/** Flags of a message with records: the first one, which replaces all known records, and the last one. */
const reset = 1;
const last = 2;

/** A watcher that has seen the records `a` and `b` of an owner, and a function that lets it receive more. */
function watchOwner() {
  const seen = new Set<string>();
  const effects = {
    datagram: () => {},
    stream: () => {},
    wake: () => {},
    event: (event: GossipEvent) => {
      if (event.type !== "record") return;
      if (event.change === "put") seen.add(event.key);
      else seen.delete(event.key);
    },
  };
  const node = new Node({ id: "x", address: "10.0.0.1:1", generation: 1 }, seededRandom(1), effects);
  const recordStore = new RecordStore(node);
  const tag = { tagHigh: tagHighOf("y", 1), tagLow: tagLowOf("y", 1) };
  const owner = node.table.add({ ...emptyUpdate(), ...tag, id: "y", address: "10.0.0.2:1", generation: 1 }, 1);
  const receive = (flags: number, ...records: [key: string, version: number][]): void => {
    const writer = new Writer(1_000);
    writer.u32(tag.tagHigh);
    writer.u32(tag.tagLow);
    writer.u8(flags);
    writer.u32(9 + (records.at(-1)?.[1] ?? 0));
    writer.u32(0);
    writer.u16(records.length);
    for (const [key, version] of records) {
      writeRecord(writer, { key, version, value: new Uint8Array(1), extra: new Uint8Array(0) });
    }
    writer.u32(0); // the base, which every receiver has
    recordStore.onRecords(new Reader().reset(writer.bytes, 0, writer.pos), {
      from: owner.address,
      salt: undefined,
      byStream: true,
      receivedBytes: 0,
      nowMs: 1,
    });
  };
  receive(last, ["a", 1], ["b", 2]);
  assert.deepEqual([...seen], ["a", "b"]);
  return { seen, recordStore, owner, receive };
}

test("removed records disappear when all remaining ones have arrived, even if a first transfer was not completed", () => {
  const { seen, receive } = watchOwner();
  receive(reset, ["c", 20]);
  receive(reset, ["c", 20]);
  receive(last, ["b", 21]);
  assert.deepEqual([...seen].sort(), ["b", "c"]);
});

test("a transfer that starts again does not copy the records that earlier attempts have saved", (t) => {
  const { seen, receive } = watchOwner();
  const attempts = 100;
  const set = t.mock.method(Map.prototype, "set");
  for (let i = 0; i < attempts; i++) receive(reset, [`k${i}`, 20 + i]);
  set.mock.restore();
  assert.equal(seen.size, 2 + attempts);
  assert.ok(set.mock.callCount() < 10 * attempts, `${set.mock.callCount()} entries were stored`);
});

test("all records of an owner disappear with it, even during a transfer that replaces them", () => {
  const { seen, recordStore, owner, receive } = watchOwner();
  receive(reset, ["c", 20]);
  recordStore.onOwnerGone(owner, 1, owner.records ?? new Map(), "failed");
  assert.deepEqual([...seen], []);
});

/** Adds a member, and receives a rumor that it has records, which are then requested. */
function addWithRequestedRecords(node: Node, recordStore: RecordStore, id: string): Member {
  const tag = { tagHigh: tagHighOf(id, 1), tagLow: tagLowOf(id, 1) };
  const owner = node.table.add({ ...emptyUpdate(), ...tag, id, address: "10.0.0.2:1", generation: 1 }, 1);
  const writer = new Writer(100);
  for (const field of [tag.tagHigh, tag.tagLow, 9, 9]) writer.u32(field);
  writer.u8(0);
  recordStore.onRumor(new Reader().reset(writer.bytes, 0, writer.pos), writer.bytes.subarray(0, writer.pos), {
    from: "10.0.0.2:1",
    salt: undefined,
    byStream: false,
    receivedBytes: writer.pos,
    nowMs: 1,
  });
  return owner;
}

function collectGarbage(): void {
  setFlagsFromString("--expose-gc");
  (runInNewContext("gc") as () => void)();
}
