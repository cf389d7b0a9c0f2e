/**
 * Keeps a stream open to the two successors of this node on a ring ordered by id hash. When a process exits, its kernel
 * resets these streams and its neighbours probe it immediately (`Prober.probeNow`).
 *
 * Periodic probing alone is slower: with 20 members probing twice a second, one member in seven goes unprobed for a
 * whole second. The cost is two streams per member at any cluster size.
 */
import { Deadline } from "../node/deadline.ts";
import { Rank } from "../wire/messages.ts";
import type { Member } from "../node/members.ts";
import type { Node } from "../node/node.ts";

const neverUsed = { usedMs: Number.NEGATIVE_INFINITY, generation: -1 };

/** Number of neighbours that a member monitors over TCP. With only one, two exiting together could go unnoticed. */
const monitoredCount = 2;

export class RingMonitor {
  readonly #node: Node;
  /** Sends a message to a monitored member over TCP, to open the connection or keep it from being closed as idle. */
  readonly #useStream: (member: Member) => void;
  readonly #timer: Deadline;
  /** Members monitored over TCP, with each connection's last use and the member's restart counter when it opened. */
  readonly #watched = new Map<Member, { readonly usedMs: number; readonly generation: number }>();
  #lastScanMs = Number.NEGATIVE_INFINITY;

  constructor(node: Node, useStream: (member: Member) => void) {
    this.#node = node;
    this.#useStream = useStream;
    this.#timer = new Deadline((nowMs) => this.#onTimer(nowMs), false);
  }

  start(nowMs: number): void {
    if (!this.#node.timing.ringWatch) return;
    // Random offset, so that nodes started together do not act in lockstep.
    this.#node.heap.set(this.#timer, nowMs + this.#node.randomBelow(this.#node.timing.ringPeriodMs));
  }

  stop(): void {
    this.#node.heap.cancel(this.#timer);
    this.#watched.clear();
  }

  #onTimer(nowMs: number): void {
    const { table, timing, heap } = this.#node;
    if (table.changedMs >= this.#lastScanMs) this.#updateMonitored();
    this.#lastScanMs = nowMs;
    for (const [member, { usedMs, generation }] of this.#watched) {
      if (generation === member.generation && nowMs - usedMs < timing.ringTouchMs) continue;
      this.#watched.set(member, { usedMs: nowMs, generation: member.generation });
      this.#useStream(member);
    }
    heap.set(this.#timer, nowMs + timing.ringPeriodMs);
  }

  #updateMonitored(): void {
    const next = this.#nextOnRing();
    for (const member of this.#watched.keys()) if (!next.includes(member)) this.#watched.delete(member);
    for (const member of next) if (!this.#watched.has(member)) this.#watched.set(member, neverUsed);
  }

  /** Returns the members to monitor: this node's successors on a ring ordered by id hash, nearest first. */
  #nextOnRing(): Member[] {
    const { table, self } = this.#node;
    const next: Member[] = [];
    for (const member of table.live) {
      if (member === self || member.rank !== Rank.alive) continue;
      let at = next.length;
      while (at > 0 && distance(self, member) < distance(self, next[at - 1] as Member)) at--;
      if (at < monitoredCount) next.splice(at, 0, member);
      if (next.length > monitoredCount) next.pop();
    }
    return next;
  }
}

/** Returns the clockwise distance from one member to another on the ring of 32-bit id hashes. */
function distance(from: Member, to: Member): number {
  return (to.idHash - from.idHash) >>> 0;
}
