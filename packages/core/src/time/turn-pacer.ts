import type { Clock } from "./clock.ts";

/** The most bytes that a producer sends in one turn of the event loop. Fewer would slow it down in a busy process. */
const maxTurnBytes = 1024 * 1024;

/** The count starts anew in the turn after it has passed this, so a producer that sends little per turn never waits. */
const resetBytes = 128 * 1024;

/** What each stream item counts in addition to its size, since short ones take time too. A turn takes 4,096. */
const itemCostBytes = 256;

/** What each call counts, whatever its size. A turn takes 1,024. */
const callCostBytes = 1024;

/**
 * Makes a producer wait for the next turn of the event loop now and then, so that timers and other calls run. If the
 * producer is always ready and its reader keeps up, backpressure does not do that: the socket never fills, HTTP/1.1 has
 * no window, that of nginx is 2 GiB, and a one-way call may succeed without any I/O.
 */
export class TurnPacer {
  readonly #clock: Clock;
  readonly #stream: { onWritable(): void } | undefined;
  #bytes = 0;

  /** @param stream is notified when a pause ends */
  constructor(clock: Clock, stream?: { onWritable(): void }) {
    this.#clock = clock;
    this.#stream = stream;
  }

  /** Whether the producer must wait for the next turn. */
  get isPaused(): boolean {
    return this.#bytes >= maxTurnBytes;
  }

  /** Counts an item that the stream has sent. */
  countItem(itemBytes = 0): void {
    this.#count(itemCostBytes + itemBytes);
  }

  /**
   * Counts a call that has started, and returns its result, which waits for the next turn during a pause. The call
   * itself never waits, so it holds no slot meanwhile, and cannot be lost if its client closes.
   */
  paceCall<T>(result: Promise<T>): Promise<T> {
    this.#count(callCostBytes);
    return this.isPaused ? this.#delay(result) : result;
  }

  async #delay<T>(result: Promise<T>): Promise<T> {
    const nextTurn = new Promise<void>((resolve) => this.#clock.after(0, resolve));
    try {
      return await result;
    } finally {
      await nextTurn;
    }
  }

  #count(bytes: number): void {
    const before = this.#bytes;
    this.#bytes = before + bytes;
    if (before < resetBytes && this.#bytes >= resetBytes) this.#scheduleReset();
  }

  #scheduleReset(): void {
    this.#clock.after(0, () => {
      const wasPaused = this.isPaused;
      this.#bytes = 0;
      if (wasPaused) this.#stream?.onWritable();
    });
  }
}
