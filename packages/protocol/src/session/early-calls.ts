import type { MemoryAccount } from "@pipit/connection/unstable";
import type { StreamAtServer } from "./stream-at-server.ts";
import type { StreamTable } from "./stream-table.ts";

/**
 * Calls beyond the server's `maxStreams`, which wait for earlier calls of their connection to end. A client may start
 * 1,024 calls before it has read the limit in the server's preface.
 */
export class EarlyCalls {
  readonly #waiting = new Set<StreamAtServer>();
  readonly #streams: StreamTable<StreamAtServer>;
  readonly #maxStreams: number;
  readonly #memory: MemoryAccount;
  readonly #start: (stream: StreamAtServer) => void;
  #isScheduled = false;

  constructor(
    streams: StreamTable<StreamAtServer>,
    maxStreams: number,
    memory: MemoryAccount,
    start: (stream: StreamAtServer) => void,
  ) {
    this.#streams = streams;
    this.#maxStreams = maxStreams;
    this.#memory = memory;
    this.#start = start;
  }

  /** Starts a call whose request has arrived, now or once the connection has fewer than `maxStreams` calls running. */
  add(stream: StreamAtServer): void {
    if (this.#waiting.size === 0 && this.#streams.count <= this.#maxStreams) return this.#start(stream);
    this.#waiting.add(stream);
    this.#memory.startCall(stream.requestSize);
    this.#schedule();
  }

  isWaiting(stream: StreamAtServer): boolean {
    return this.#waiting.has(stream);
  }

  /** Called when a stream of the connection has ended, whether it was waiting or not. */
  onEnd(stream: StreamAtServer): void {
    this.#remove(stream);
    this.#schedule();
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
        if (this.#streams.count - this.#waiting.size >= this.#maxStreams) break;
        this.#remove(stream);
        if (stream.open) this.#start(stream);
      }
      this.#isScheduled = false;
    });
  }
}
