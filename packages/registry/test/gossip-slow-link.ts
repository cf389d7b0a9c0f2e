import { Socket } from "node:dgram";
import type { TestContext } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { getOrInsert } from "@pipit/core/internal";
import { seededRandom } from "@pipit/simulation";
import { GossipStreams } from "../src/gossip-shell/gossip-streams.ts";

export interface SlowLink {
  readonly latencyMs: number;
  /** Bandwidth of each direction of a TCP connection. */
  readonly bytesPerMs: number;
}

/**
 * Delays all gossip of this process until the test ends. Each TCP connection keeps its order. A datagram takes a random
 * part of the latency, so it overtakes streams and other datagrams, and one in ten arrives twice.
 *
 * A relay would not do: members bypass it as soon as they learn each other's addresses.
 */
export function slowDownGossip(t: TestContext, link: SlowLink): void {
  delayStreams(t, link);
  delayDatagrams(t, link);
}

function delayStreams(t: TestContext, { latencyMs, bytesPerMs }: SlowLink): void {
  const send = Reflect.get(GossipStreams.prototype, "send");
  const lastSends = new Map<GossipStreams, Map<string, Promise<void>>>();
  function sendLater(this: GossipStreams, to: string, bytes: Uint8Array, fresh: boolean): void {
    const copy = new Uint8Array(bytes);
    const byPeer = getOrInsert(lastSends, this, () => new Map());
    const sent = Promise.all([byPeer.get(to), pause(latencyMs)])
      .then(() => pause(copy.length / bytesPerMs))
      .then(() => send.call(this, to, copy, fresh));
    byPeer.set(to, sent);
  }
  t.mock.method(GossipStreams.prototype, "send", sendLater);
}

function delayDatagrams(t: TestContext, { latencyMs }: SlowLink): void {
  const send = Reflect.get(Socket.prototype, "send");
  const random = seededRandom(1);
  function sendLater(this: Socket, ...args: Parameters<typeof send>): void {
    for (let copies = random.u32() % 10 === 0 ? 2 : 1; copies > 0; copies--) {
      pause(random.u32() % latencyMs)
        .then(() => send.apply(this, args))
        .catch(() => {}); // the socket has closed
    }
  }
  t.mock.method(Socket.prototype, "send", sendLater);
}

function pause(ms: number): Promise<void> {
  return sleep(ms, undefined, { ref: false });
}
