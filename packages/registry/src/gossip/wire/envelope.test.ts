import assert from "node:assert/strict";
import { test } from "node:test";
import { seededRandom } from "@pipit/simulation";
import { cheapAead } from "../../../test/gossip/cheap-aead.ts";
import { Writer } from "./bytes.ts";
import { Envelope, maxUnnamedPeers } from "./envelope.ts";

const key = new Uint8Array(32).fill(7);

function envelope(seed: number): Envelope {
  return new Envelope("pipit", cheapAead(), [key], seededRandom(seed), 1_200);
}

test("more unknown senders at once than are remembered are all trusted in the end", () => {
  const seed = envelope(1);
  const random = seededRandom(2);
  const senders = Array.from({ length: 2 * maxUnnamedPeers }, (_, i) => ({
    envelope: envelope(100 + i),
    echo: undefined as Uint8Array | undefined,
  }));
  const writer = new Writer(64);
  let untrusted = senders;
  let rounds = 0;
  while (untrusted.length > 0 && rounds < 60) {
    rounds++;
    untrusted = untrusted.filter((sender) => {
      sender.envelope.begin(writer);
      writer.u8(0);
      const opened = seed.open("stranger", sender.envelope.finish(writer, seed.salt), 0);
      assert.ok(opened !== undefined && "peer" in opened && opened.peer !== undefined);
      const { peer } = opened;
      if (peer.challenge !== undefined && peer.challenge === sender.echo) {
        seed.trustSalt(peer.salt);
        return false;
      }
      peer.challenge ??= random.bytes(16);
      sender.echo = peer.challenge;
      return true;
    });
  }
  assert.equal(untrusted.length, 0, `${untrusted.length} still untrusted after ${rounds} rounds`);
  assert.ok(rounds <= 30, `${rounds} rounds`);
});

/** A receiver that trusts a sender, and 1,000 packets that the sender has sealed for it. */
function trustedSender() {
  const [sender, receiver] = [envelope(1), envelope(2)];
  const salt = sender.salt as Uint8Array;
  const seal = (): Uint8Array => {
    const writer = new Writer(64);
    sender.begin(writer);
    return new Uint8Array(sender.finish(writer, receiver.salt));
  };
  const opens = (packet: Uint8Array): boolean => receiver.open("sender", packet, 0) !== undefined;
  receiver.trustSalt(salt);
  assert.ok(opens(seal()));
  return { receiver, salt, seal, opens, packets: Array.from({ length: 1_000 }, seal) };
}

test("packets that a later packet has overtaken are accepted, once", () => {
  const { seal, opens, packets } = trustedSender();
  assert.ok(opens(seal()));
  assert.ok(packets.every(opens));
  assert.ok(!packets.some(opens));
});

test("the old packets of a forgotten sender stay rejected when it returns, even if one was replayed meanwhile", () => {
  for (const isReplayedFirst of [false, true]) {
    const { receiver, salt, seal, opens, packets } = trustedSender();
    assert.ok(packets.every(opens));
    receiver.forgetSalt(salt);
    // After this many others, not even the sender's last counter is remembered.
    const random = seededRandom(3);
    for (const other of Array.from({ length: 4_096 }, () => random.bytes(16))) {
      receiver.trustSalt(other);
      receiver.forgetSalt(other);
    }
    if (isReplayedFirst) opens(packets[0] as Uint8Array);
    receiver.trustSalt(salt);
    assert.ok(opens(seal()));
    assert.ok(!packets.slice(0, -63).some(opens));
  }
});

test("a replay that precedes a returned sender's first new packet is rejected too", () => {
  const { receiver, salt, seal, opens, packets } = trustedSender();
  assert.ok(packets.every(opens));
  receiver.forgetSalt(salt);
  receiver.trustSalt(salt);
  assert.ok(!packets.some(opens));
  assert.ok(opens(seal()));
});
