/*
 * Where a received request waits for heap memory, to be decoded or validated. A wait ends when there is room, or with
 * its call. Whether it must end earlier is decided by the same check as in the memory budget (`deadlock-check.ts`).
 */
import { type Holder, startDeadlockChecks } from "@pipit/connection/internal";
import { type Clock, RpcError } from "@pipit/core";
import { heapStatistics } from "@pipit/core/internal";

/** What the deadlock check asks of the work that holds memory. */
export type Work = Pick<Holder, "isStuck" | "mayNeverEnd">;

/** A request that waits for its turn. */
export interface Turn {
  /** The heap bytes that the request is expected to take. */
  readonly bytes: number;
  /** Infinity if its call has no deadline. */
  readonly deadlineMs: number;
  /** Goes on with the request. What it keeps, it must pass to {@link HeapQueue.hold} before it returns. */
  start(): void;
  refuse(error: RpcError): void;
}

interface Hold {
  readonly queue: HeapQueue;
  readonly work: Work;
  readonly bytes: number;
  readonly sequence: number;
}

/** A fraction of the heap, which one or more queues give out. */
export class HeapPart {
  heldBytes = 0;
  nextSequence = 0;
  readonly holds: Set<Hold> = new Set();
  /** The queues in which requests wait. */
  readonly waiting: Set<HeapQueue> = new Set();
  readonly #fraction: number;
  #limitBytes = 0;

  constructor(fraction: number) {
    this.#fraction = fraction;
  }

  get limitBytes(): number {
    return (this.#limitBytes ||= heapStatistics().limitBytes * this.#fraction);
  }
}

/** Starts requests in the order of their arrival, while they fit into a part of the heap. One that exceeds it runs alone. */
export class HeapQueue {
  readonly #part: HeapPart;
  readonly #isShared: boolean;
  readonly #turns = new Set<Turn>();
  #heldBytes = 0;
  #stopChecks: (() => void) | undefined;

  /** @param isShared whether the part has other queues. This queue's bytes then count twice, to leave room for them */
  constructor(part: HeapPart, { isShared = false }: { isShared?: boolean } = {}) {
    this.#part = part;
    this.#isShared = isShared;
  }

  /** Whether `bytes` more fit into the queue's share. */
  hasRoomFor(bytes: number): boolean {
    const { heldBytes, limitBytes } = this.#part;
    return heldBytes === 0 || heldBytes + (this.#isShared ? this.#heldBytes : 0) + bytes <= limitBytes;
  }

  /** Whether a request that is expected to take `bytes` may start without overtaking another. */
  isFreeFor(bytes: number): boolean {
    return this.#turns.size === 0 && this.hasRoomFor(bytes);
  }

  /** Counts `bytes` until the returned function is called, even if they do not fit. */
  hold(bytes: number, work: Work): () => void {
    const part = this.#part;
    const hold = { queue: this, work, bytes, sequence: part.nextSequence++ };
    part.holds.add(hold);
    part.heldBytes += bytes;
    this.#heldBytes += bytes;
    return () => {
      if (!part.holds.delete(hold)) return;
      part.heldBytes -= bytes;
      this.#heldBytes -= bytes;
      this.#wakeSoon();
    };
  }

  /** Queues a request. Returns a function that withdraws it. */
  enqueue(turn: Turn, clock: Clock): () => void {
    this.#turns.add(turn);
    this.#part.waiting.add(this);
    this.#stopChecks ??= this.#startChecks(clock);
    return () => this.#withdraw(turn);
  }

  #withdraw(turn: Turn): void {
    this.#remove(turn);
    // The next request may be smaller.
    this.#wakeSoon();
  }

  #remove(turn: Turn): void {
    if (!this.#turns.delete(turn) || this.#turns.size > 0) return;
    this.#part.waiting.delete(this);
    this.#stopChecks?.();
    this.#stopChecks = undefined;
  }

  /** Starts requests in a microtask, since memory is freed in the middle of another call's end. */
  #wakeSoon(): void {
    const { waiting } = this.#part;
    if (waiting.size === 0) return;
    void Promise.resolve().then(() => {
      for (const queue of waiting) queue.#startTurns();
    });
  }

  #startTurns(): void {
    for (const turn of this.#turns) {
      if (!this.hasRoomFor(turn.bytes)) return;
      this.#remove(turn);
      turn.start();
    }
  }

  #startChecks(clock: Clock): () => void {
    const part = this.#part;
    const turns = this.#turns;
    const memory = {
      /** The most that others may hold for the first request to start. */
      get limitBytes(): number {
        return Math.max(0, part.limitBytes - (turns.values().next().value?.bytes ?? 0));
      },
      nextSequence: () => part.nextSequence,
      holders: () => this.#holders(),
    };
    return startDeadlockChecks(clock, memory, (verdict) => {
      for (const turn of Array.from(turns)) {
        const mustFail =
          verdict === "deadlocked" || (verdict === "overdue" && turn.deadlineMs === Number.POSITIVE_INFINITY);
        if (!mustFail) continue;
        this.#withdraw(turn);
        turn.refuse(heldTooLong("heap for requests", "--max-old-space-size"));
      }
    });
  }

  *#holders(): Generator<Holder> {
    for (const { queue, work, bytes, sequence } of this.#part.holds) {
      const countedBytes = this.#isShared && queue === this ? 2 * bytes : bytes;
      yield { sequence, bytes: countedBytes, isStuck: work.isStuck, mayNeverEnd: work.mayNeverEnd };
    }
  }
}

/** The error of a request whose wait for memory would not end. */
export function heldTooLong(resource: string, option: string): RpcError {
  return new RpcError(
    "resource_exhausted",
    `The server's ${resource} is held by streams, or by calls that wait for nested calls, for their validation or for ` +
      `their cancellation. Raise ${option}, or lower maxConcurrentCalls`,
  );
}
