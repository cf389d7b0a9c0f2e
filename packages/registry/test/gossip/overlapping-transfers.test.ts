/** One owner's records, copied among three other stores. No message is lost, but the test decides when each arrives. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { getOrInsert } from "@pipit/core/internal";
import { seededRandom } from "@pipit/simulation";
import { sampleSize } from "../../../../tooling/sample.ts";
import { RecordStore } from "../../src/gossip/claims/record-store.ts";
import { type Member, updateOf } from "../../src/gossip/node/members.ts";
import { Node } from "../../src/gossip/node/node.ts";
import { Reader } from "../../src/gossip/wire/bytes.ts";
import { MessageType } from "../../src/gossip/wire/messages.ts";

class Replica {
  /** The first byte of each record, as the events have announced it. */
  readonly view = new Map<string, number | undefined>();
  readonly #outgoing = new Map<string, Uint8Array[]>();
  readonly #id: string;
  readonly #store: RecordStore;
  readonly #owner: Member;
  #nowMs = 0;

  constructor(id: string, owner?: Replica) {
    const node = new Node({ id, address: id, generation: 1 }, seededRandom(1), {
      datagram() {},
      wake() {},
      stream: (to, bytes) => getOrInsert(this.#outgoing, to, () => []).push(new Uint8Array(bytes)),
      event: (event) => {
        if (event.type !== "record") return;
        if (event.value === undefined) this.view.delete(event.key);
        else this.view.set(event.key, event.value[0]);
      },
    });
    this.#id = id;
    this.#store = new RecordStore(node);
    this.#owner = owner === undefined ? node.self : node.table.add(updateOf(owner.#owner, 0), 0);
  }

  /** Writes records, of which a chunk has 32. */
  put(first: number, end: number, value = 0): void {
    for (let i = first; i < end; i++) this.#store.put(`k${i}`, new Uint8Array(1_000).fill(value), 0);
  }

  /** Deletes a record and its tombstone, so that the next transfers are resets. */
  forget(key: string): void {
    this.#store.remove(key, 0);
    this.#store.dropTombstones(this.#owner, Number.POSITIVE_INFINITY);
  }

  /** Declares the owner dead, and then learns that it is alive. */
  loseOwnerBriefly(): void {
    this.#store.onOwnerGone(this.#owner, 1, this.#owner.records ?? new Map(), "failed");
    this.#store.onOwnerBack(this.#owner);
  }

  /** Asks for the records, and receives this many messages. */
  pull(from: Replica, count = Number.POSITIVE_INFINITY): void {
    this.#store.pull([this.#owner], from.#id, undefined, (this.#nowMs += 5_000));
    from.receive(this);
    this.receive(from, count);
  }

  receive(from: Replica, count = Number.POSITIVE_INFINITY): void {
    for (const packet of from.#outgoing.get(this.#id)?.splice(0, count) ?? []) {
      const reader = new Reader().reset(packet, 9, packet.length);
      const arrival = {
        from: from.#id,
        salt: undefined,
        byStream: true,
        receivedBytes: packet.length,
        nowMs: this.#nowMs,
      };
      if (packet[6] === MessageType.pull) this.#store.onPull(reader, arrival);
      else this.#store.onRecords(reader, arrival);
    }
  }
}

function replicas(): [owner: Replica, Replica, Replica, Replica] {
  const owner = new Replica("owner");
  return [owner, new Replica("a", owner), new Replica("b", owner), new Replica("c", owner)];
}

test("a member in the middle of a reset does not make its peer remove live records", () => {
  const [owner, a, b] = replicas();
  owner.put(0, 20);
  b.pull(owner);
  owner.put(20, 100);
  owner.put(0, 20, 1);
  owner.forget("k99");
  a.pull(owner, 1);
  b.pull(a);
  assert.ok(b.view.has("k0"));
  a.loseOwnerBriefly();
  b.pull(a);
  assert.ok(b.view.has("k0"));
});

test("a reset that has passed the forgotten deletion outlasts its owner's false death", () => {
  const [owner, a, b] = replicas();
  owner.put(0, 21);
  b.pull(owner);
  owner.forget("k20");
  owner.put(21, 100);
  owner.put(0, 20, 1);
  a.pull(owner, 1);
  a.loseOwnerBriefly();
  b.pull(a);
  assert.ok(b.view.has("k0"));
  a.pull(owner);
  b.pull(a);
  assert.equal(b.view.size, 99);
});

test("a lagging member does not bring a deleted record back during a reset", () => {
  const [owner, a, b] = replicas();
  owner.put(0, 100);
  b.pull(owner);
  owner.forget("k50");
  a.pull(owner, 1);
  a.pull(b);
  a.receive(owner);
  assert.deepEqual(a.view, owner.view);
});

test("an older reset between two newer ones leaves no outdated value", () => {
  const [owner, a, lagging, current] = replicas();
  owner.put(0, 100);
  owner.forget("k99");
  lagging.pull(owner);
  owner.put(40, 99, 1);
  current.pull(owner);
  for (const from of [owner, lagging, current]) a.pull(from, 0);
  a.receive(owner, 2);
  a.receive(current, 1);
  a.receive(lagging, 2);
  a.receive(current);
  assert.deepEqual(a.view, owner.view);
});

test("all views end equal, however the transfers overlap", () => {
  for (let seed = 1; seed <= sampleSize(100); seed++) {
    const random = seededRandom(seed);
    const below = (limit: number): number => random.u32() % limit;
    const all = replicas();
    const [owner, ...copies] = all;
    owner.put(0, 80);
    for (let step = 1; step <= 100; step++) {
      const [to, from, action, key] = [copies[below(3)] as Replica, all[below(4)] as Replica, below(20), below(80)];
      if (action === 0) owner.put(key, Math.min(80, key + below(50)), step);
      else if (action < 3) owner.forget(`k${key}`);
      else if (to !== from && action < 9) to.pull(from, 0);
      else to.receive(from, 1 + below(2));
    }
    for (const copy of copies) {
      for (const from of all) copy.receive(from);
      copy.pull(owner);
      assert.deepEqual(copy.view, owner.view, `seed ${seed}`);
    }
  }
});
