/**
 * Broadcasts piggybacked on outgoing datagrams, each a limited number of times (memberlist's TransmitLimitedQueue).
 *
 * Urgent broadcasts go first: joins, deaths, leaves and records. Suspicions and refutations follow, since they also
 * resolve without gossip and are numerous on a lossy network. Within a priority, the least transmitted broadcast goes
 * first, then the newest.
 *
 * A broadcast invalidates any older broadcast with the same subject, which bounds the queue. The subject is a member
 * id, prefixed with a line feed for the member's records.
 */
import type { Writer } from "../wire/bytes.ts";
import { messageHeaderBytes } from "../wire/messages.ts";

/** Filling a gossip packet stops after this many queued broadcasts of one priority and send count were too large. */
const maxSkipped = 8;
/** Superseded broadcasts are purged from the queue once they outnumber the valid broadcasts by this many. */
const sweepSlack = 256;

interface Broadcast {
  readonly subject: string;
  readonly type: number;
  readonly body: Uint8Array;
  /** The queue (high or normal priority) that holds this broadcast. Element n lists the broadcasts sent n times. */
  readonly lane: Broadcast[][];
  sent: number;
  replaced: boolean;
}

export class BroadcastQueue {
  /** Queued high-priority broadcasts (joins, deaths, leaves, service records). Element n lists those sent n times. */
  readonly #urgent: Broadcast[][] = [];
  readonly #ordinary: Broadcast[][] = [];
  readonly #bySubject = new Map<string, Broadcast>();
  /** The queued gossip broadcasts that were written to the outgoing packet that is being filled. */
  readonly #taken: Broadcast[] = [];
  /** The queued gossip broadcasts that are too large for the space left in the outgoing packet. */
  readonly #skipped: Broadcast[] = [];
  /** Number of broadcasts stored in the queue, including superseded ones that are not yet purged. */
  #entryCount = 0;

  get size(): number {
    return this.#bySubject.size;
  }

  /** Queues a message for broadcast, replacing any queued message with the same `subject`. `body` is not copied. */
  add(subject: string, type: number, body: Uint8Array, urgent: boolean): void {
    const old = this.#bySubject.get(subject);
    if (old !== undefined) old.replaced = true;
    const lane = urgent ? this.#urgent : this.#ordinary;
    const broadcast: Broadcast = { subject, type, body, lane, sent: 0, replaced: false };
    this.#bySubject.set(subject, broadcast);
    rowOf(lane, 0).push(broadcast);
    if (++this.#entryCount > 2 * this.#bySubject.size + sweepSlack) this.#sweep();
  }

  has(subject: string): boolean {
    return this.#bySubject.has(subject);
  }

  drop(subject: string): void {
    const old = this.#bySubject.get(subject);
    if (old === undefined) return;
    old.replaced = true;
    this.#bySubject.delete(subject);
  }

  clear(): void {
    this.#urgent.length = 0;
    this.#ordinary.length = 0;
    this.#bySubject.clear();
    this.#entryCount = 0;
  }

  /** Appends queued broadcasts to a packet until it has `maxBytes`. A broadcast is dropped after `limit` sends. */
  write(writer: Writer, maxBytes: number, limit: number): void {
    if (this.#bySubject.size === 0) return;
    for (const row of this.#urgent) this.#take(row, writer, maxBytes);
    for (const row of this.#ordinary) if (!this.#take(row, writer, maxBytes)) break;
    // Advance rows only now, so that no broadcast is written twice. Iterate backwards to keep the newest last.
    const taken = this.#taken;
    for (let i = taken.length - 1; i >= 0; i--) {
      const broadcast = taken[i] as Broadcast;
      broadcast.sent++;
      if (broadcast.sent < limit) rowOf(broadcast.lane, broadcast.sent).push(broadcast);
      else {
        this.#bySubject.delete(broadcast.subject);
        this.#entryCount--;
      }
    }
    taken.length = 0;
  }

  /** Moves queued broadcasts from `row` into the outgoing packet, newest first. Returns false if the packet is full. */
  #take(row: Broadcast[], writer: Writer, maxBytes: number): boolean {
    const skipped = this.#skipped;
    let i = row.length - 1;
    for (; i >= 0 && skipped.length < maxSkipped; i--) {
      const broadcast = row[i] as Broadcast;
      if (broadcast.replaced) {
        this.#entryCount--;
      } else if (writer.pos + messageHeaderBytes + broadcast.body.length > maxBytes) {
        skipped.push(broadcast);
      } else {
        writer.u8(broadcast.type);
        writer.u16(broadcast.body.length);
        writer.raw(broadcast.body);
        this.#taken.push(broadcast);
      }
    }
    if (row.length !== i + 1) row.length = i + 1;
    const full = skipped.length === maxSkipped;
    while (skipped.length > 0) row.push(skipped.pop() as Broadcast);
    return !full;
  }

  /** Removes the broadcasts that were superseded or dropped but still occupy the queue. */
  #sweep(): void {
    this.#entryCount = this.#bySubject.size;
    for (const lane of [this.#urgent, this.#ordinary])
      for (let t = 0; t < lane.length; t++)
        lane[t] = (lane[t] as Broadcast[]).filter((broadcast) => !broadcast.replaced);
  }
}

function rowOf(lane: Broadcast[][], sent: number): Broadcast[] {
  while (lane.length <= sent) lane.push([]);
  return lane[sent] as Broadcast[];
}
