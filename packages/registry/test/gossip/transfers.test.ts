/** Transfers of service records between two cores, on a stream whose messages the test can drop. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { seededRandom } from "@pipit/simulation";
import { noBytes } from "../../src/gossip/wire/bytes.ts";
import { MessageType } from "../../src/gossip/wire/messages.ts";
import { type GossipConfig, GossipCore } from "./core.ts";
import { forgedPacket, forgedRumor, forgedUpdate } from "./forged-packet.ts";

/** A chunk has 32 records with this value. */
const value = new Uint8Array(1_000);

/** Returns what arrives in place of the packet with the `index`th chunk of a sync. */
type Link = (packet: Uint8Array, index: number) => Uint8Array | undefined;

/** A member, and a non-member that syncs with it on demand. */
class Pair {
  readonly #inFlight: { readonly from: string; readonly packet: Uint8Array }[] = [];
  /** The keys that the watcher's events have announced. */
  readonly #announced = new Set<string>();
  #writes = 0;
  nowMs = 0;
  readonly seed = this.#start("seed", { timing: { leftTtlMs: 1 } });
  readonly watcher = this.#start("watcher", { member: false, seeds: ["seed:1"] });

  put(first: number, end: number): void {
    const changed = value.with(0, ++this.#writes);
    for (let i = first; i < end; i++) this.seed.put(`k${i}`, changed, this.nowMs);
  }

  /** Deletes a record, and lets its tombstone expire. */
  forget(key: string): void {
    this.seed.remove(key, this.nowMs);
    this.seed.tick((this.nowMs += 5_000));
  }

  /** Tells the seed of another member with one record. */
  addOwner(id: string) {
    const owner = { id, address: `${id}:1`, generation: 1 };
    const rumor = forgedRumor(owner, 0, [{ version: 1, key: id, value: noBytes, extra: noBytes }]);
    this.seed.receive(owner.address, forgedPacket(forgedUpdate(owner), rumor), this.nowMs);
    return owner;
  }

  sync(link: Link = (packet) => packet): void {
    this.watcher.tick((this.nowMs += 5_000));
    let chunks = 0;
    for (const { from, packet } of this.#inFlight) {
      assert.ok(chunks < 3_000, "the transfer does not end");
      const arrived = packet[6] === MessageType.records ? link(packet, chunks++) : packet;
      const receiver = from === "seed:1" ? this.watcher : this.seed;
      if (arrived !== undefined) receiver.receiveStream(from, arrived, this.nowMs);
    }
    this.#inFlight.length = 0;
  }

  assertComplete(): void {
    assert.deepEqual(this.#announced, new Set(this.seed.records().map(({ key }) => key)));
    assert.ok(!this.watcher.lacksRecords);
  }

  #start(id: string, config: Partial<GossipConfig>): GossipCore {
    const address = `${id}:1`;
    const core = new GossipCore({ id, address, generation: 1, ...config }, seededRandom(id.length), {
      datagram() {},
      wake() {},
      stream: (_to, bytes) => this.#inFlight.push({ from: address, packet: new Uint8Array(bytes) }),
      event: (event) => {
        if (id !== "watcher" || event.type !== "record") return;
        if (event.change === "put") this.#announced.add(event.key);
        else this.#announced.delete(event.key);
      },
    });
    core.start(0);
    return core;
  }
}

test("the records of a lost chunk are requested again at once", () => {
  for (const lost of [0, 1, 2]) {
    const pair = new Pair();
    pair.put(0, 100);
    pair.sync((packet, index) => (index === lost ? undefined : packet));
    pair.assertComplete();
  }
});

test("a transfer completes if overwritten records leave holes between its chunks", () => {
  const pair = new Pair();
  for (const first of [0, 32, 64]) for (let i = 0; i < 3; i++) pair.put(first, first + 32);
  pair.forget("k95");
  pair.sync();
  pair.assertComplete();
});

test("a deleted record disappears even if the first chunk of the reset is lost", () => {
  const pair = new Pair();
  pair.put(0, 100);
  pair.sync();
  pair.forget("k5");
  pair.sync((packet, index) => (index === 0 ? undefined : packet));
  pair.assertComplete();
});

test("an owner stays incomplete while a chunk keeps getting lost, and the next sync completes it", () => {
  const pair = new Pair();
  pair.put(0, 100);
  pair.sync((packet) => (Buffer.from(packet).includes("k40") ? undefined : packet));
  assert.ok(pair.watcher.lacksRecords);
  assert.notEqual(pair.watcher.viewHash(), pair.seed.viewHash());
  pair.sync();
  pair.assertComplete();
});

test("a rumor that overtakes the end of a reset does not keep a deleted record listed", () => {
  const pair = new Pair();
  pair.put(0, 1);
  pair.sync();
  pair.forget("k0");
  pair.put(1, 34);
  const rumor = forgedRumor(pair.seed.self, 34, [{ version: 35, key: "k33", value, extra: noBytes }]);
  pair.sync((packet, index) => {
    if (index === 1) pair.watcher.receive("seed:1", forgedPacket(rumor), pair.nowMs);
    return packet;
  });
  pair.assertComplete();
});

test("a join fetches the records of more owners than one request can name", () => {
  const pair = new Pair();
  for (let i = 0; i < 2_100; i++) pair.addOwner(`owner-${i}`);
  pair.sync();
  pair.assertComplete();
});

test("a join fetches the records of an owner whose refutation has overtaken the member list", () => {
  const pair = new Pair();
  const owner = pair.addOwner("owner");
  pair.watcher.receive("seed:1", forgedPacket(forgedUpdate({ ...owner, incarnation: 1 })), 0);
  pair.sync();
  pair.assertComplete();
});
