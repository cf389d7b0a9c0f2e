import assert from "node:assert/strict";
import { beforeEach, test } from "node:test";
import { GossipCore } from "../core.ts";
import type { Member } from "../node/members.ts";
import { Rank, emptyUpdate } from "../wire/messages.ts";
import { Node } from "../node/node.ts";
import { Pinger } from "../probes/pinger.ts";
import { Reconciler } from "./reconciler.ts";
import { PushPull } from "./push-pull.ts";

/** Gossip rounds since the peer's view changed. 0: news is always spreading, as on a network that loses many packets. */
const notQuiet = 0;

let asked: string[];
let reconciler: Reconciler;
let peers: Member[];
let node: Node;

beforeEach(() => {
  asked = [];
  node = new Node(
    { id: "a", address: "10.0.0.1:1", generation: 1 },
    { u32: () => 1, bytes: (n) => new Uint8Array(n) },
    { datagram() {}, stream: (to) => void asked.push(to), wake() {}, event() {} },
  );
  const exchange = new PushPull(node, {
    apply: () => false,
    pull() {},
    probeNow() {},
    earlierRunFound() {},
    writeChallenge() {},
    ended() {},
  });
  reconciler = new Reconciler(node, exchange, new Pinger(node, { viewReceived() {}, duplicateFound() {} }));
  peers = ["b", "c", "d"].map((id, i) =>
    node.table.add({ ...emptyUpdate(), id, address: `10.0.0.${i + 2}:1`, generation: 1, rank: Rank.alive }, 0),
  );
  node.nowMs = 0;
  reconciler.start(0);
});

/** An ack of this peer has another view hash than this node. */
function differs(peer: number, nowMs: number): void {
  const member = peers[peer] as Member;
  reconciler.onPeerView(member, node.table.hashHigh ^ 1, node.table.hashLow, notQuiet, nowMs);
}

/** An ack of this peer has the same view hash as this node. */
function agrees(peer: number, nowMs: number): void {
  const member = peers[peer] as Member;
  reconciler.onPeerView(member, node.table.hashHigh, node.table.hashLow, notQuiet, nowMs);
}

test("while news is spreading, an exchange starts only after no peer has had the same view for 5 s", () => {
  differs(0, 500);
  differs(1, 4_900);
  assert.deepEqual(asked, []);
  differs(2, 5_100);
  assert.deepEqual(asked, ["10.0.0.4:1"]);
});

test("if a peer does not answer an exchange, the next one is asked after 2 s, not after 5 more", () => {
  differs(0, 5_100);
  differs(1, 6_600);
  assert.deepEqual(asked, ["10.0.0.2:1"], "the first has time to answer");
  differs(1, 7_200);
  assert.deepEqual(asked, ["10.0.0.2:1", "10.0.0.3:1"]);
  differs(2, 9_300);
  assert.deepEqual(asked, ["10.0.0.2:1", "10.0.0.3:1", "10.0.0.4:1"]);
});

test("once a peer has the same view, an exchange without an answer is not repeated with another one", () => {
  differs(0, 5_100);
  agrees(1, 6_000);
  differs(2, 7_500);
  assert.deepEqual(asked, ["10.0.0.2:1"]);
});

for (const member of [true, false]) {
  test(`${member ? "a member" : "an observer"} retries a seed that refused it, while another seed hangs`, () => {
    const refusing = "10.0.0.2:1";
    const hanging = "10.0.0.3:1";
    const tried: string[] = [];
    const core = new GossipCore(
      { id: "a", address: "10.0.0.1:1", generation: 1, seeds: [refusing, hanging], member },
      { u32: () => 0, bytes: (n) => new Uint8Array(n) },
      { datagram() {}, stream: (to) => void tried.push(to), wake() {}, event() {} },
    );
    core.start(0);
    core.tick(0);
    core.streamFailed(refusing, "refused", 1);
    for (let nowMs = 100; nowMs < 30_000; nowMs += 100) core.tick(nowMs);
    assert.deepEqual(tried.slice(0, 4), [refusing, hanging, refusing, hanging]);
  });
}
