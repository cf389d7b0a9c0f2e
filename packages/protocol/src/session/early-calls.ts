import type { MemoryAccount } from "@pipit/connection/internal";
import type { StreamAtServer } from "./stream-at-server.ts";

/**
 * Calls beyond the server's `maxStreams`, which wait for earlier calls of their connection to end. A client may start
 * 1,024 calls before it has read the limit in the server's preface.
 */
export class EarlyCalls {
  readonly #waiting = new Set<StreamAtServer>();
  /** The calls that have started. One whose request is still arriving may wait for the memory of the waiting calls. */
  readonly #running = new Set<StreamAtServer>();
  readonly #maxStreams: number;
  readonly #memory: MemoryAccount;
  readonly #start: (stream: StreamAtServer) => void;
  #isScheduled = false;
  #hasClientEnded = false;

  constructor(maxStreams: number, memory: MemoryAccount, start: (stream: StreamAtServer) => void) {
    this.#maxStreams = maxStreams;
    this.#memory = memory;
    this.#start = start;
  }

  /** Starts a call whose request has arrived, now or once the connection has fewer than `maxStreams` calls running. */
  add(stream: StreamAtServer): void {
    if (this.#waiting.size === 0 && this.#running.size < this.#maxStreams) return this.#run(stream);
    if (this.#hasClientEnded && stream.method.kind === "oneway") return this.#run(stream);
    this.#waiting.add(stream);
    this.#memory.startCall(stream.requestSize);
    this.#schedule();
  }

  /**
   * Starts the waiting one-way calls, and any that are still being decompressed as soon as they arrive. The end of the
   * connection would drop them, although their callers have seen them succeed.
   */
  onClientEnd(): void {
    this.#hasClientEnded = true;
    for (const stream of this.#waiting) {
      if (stream.method.kind !== "oneway") continue;
      this.#remove(stream);
      if (stream.open) this.#run(stream);
    }
  }

  isWaiting(stream: StreamAtServer): boolean {
    return this.#waiting.has(stream);
  }

  /** Called when a stream of the connection has ended, whether it was waiting or not. */
  onEnd(stream: StreamAtServer): void {
    this.#running.delete(stream);
    this.#remove(stream);
    this.#schedule();
  }

  #run(stream: StreamAtServer): void {
    this.#running.add(stream);
    this.#start(stream);
  }

  #remove(stream: StreamAtServer): void {
    if (this.#waiting.delete(stream)) this.#memory.endCall(stream.requestSize);
  }

  /** Schedules the start of calls queued beyond `maxStreams`. Uses a microtask, since a frame may be half written. */
  #schedule(): void {
    if (this.#isScheduled || this.#waiting.size === 0) return;
    this.#isScheduled = true;
    void Promise.resolve().then(() => {
      for (const stream of this.#waiting) {
        if (this.#running.size >= this.#maxStreams) break;
        this.#remove(stream);
        if (stream.open) this.#run(stream);
      }
      this.#isScheduled = false;
    });
  }
}
