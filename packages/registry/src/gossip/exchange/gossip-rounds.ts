/**
 * Sends queued broadcasts to a few random members per gossip round. Rounds run only while the queue is non-empty. The
 * first round starts immediately, so updates spread at network speed rather than one hop per interval.
 */
import { Deadline } from "../node/deadline.ts";
import type { Member } from "../node/members.ts";
import type { Node } from "../node/node.ts";

export class GossipRounds {
  readonly #node: Node;
  readonly #round: Deadline;
  #lastRoundMs = Number.NEGATIVE_INFINITY;

  constructor(node: Node) {
    this.#node = node;
    this.#round = new Deadline((nowMs) => this.#run(nowMs), false);
    node.gossip = (subject, type, body, urgent) => {
      // Only a third-party implementation sends a broadcast too large for a datagram. Push/pull sync transfers it.
      if (body.length > node.maxBroadcastBytes) return;
      node.broadcasts.add(subject, type, body, urgent);
      this.#schedule();
    };
  }

  /** Sends the queued broadcasts to `fanout` members immediately. Used when leaving. */
  burst(fanout: number): void {
    for (const member of this.#node.pickMembers(fanout, isSuspected)) this.#send(member);
  }

  #schedule(): void {
    const node = this.#node;
    if (this.#round.isSet || node.phase === "new" || node.phase === "stopped" || node.observer) return;
    node.heap.set(this.#round, Math.max(node.nowMs, this.#lastRoundMs + node.timing.gossipIntervalMs));
  }

  #run(nowMs: number): void {
    const node = this.#node;
    this.#lastRoundMs = nowMs;
    if (node.table.live.length < 2) {
      node.broadcasts.clear();
      return;
    }
    for (const member of node.pickMembers(node.timing.gossipFanout, isSuspected)) {
      if (node.broadcasts.size === 0) break;
      this.#send(member);
    }
    // The queue does not drain while all peers are suspect, so an interval of 0 would loop forever.
    if (node.broadcasts.size > 0) node.heap.set(this.#round, nowMs + Math.max(1, node.timing.gossipIntervalMs));
  }

  #send(member: Member): void {
    this.#node.beginDatagram();
    this.#node.endDatagram(member.address, member.salt);
  }
}

function isSuspected(member: Member): boolean {
  return member.suspicion !== undefined;
}
