import type { Clock } from "pipit";

/** Interval of the timer that detects stalls, in milliseconds. */
const tickMs = 25;
/** A longer gap between two ticks is a stall, in milliseconds. */
const stallMs = 200;
/** Quiet ticks after a stall until the backlog counts as read, including what did not fit into the socket buffers. */
const backlogTicks = 10;
/** A tick in which more than about this many bytes of writes arrive is not quiet. */
const quietBytes = 32_768;
/** Approximate size of a request without its key and value, in bytes. */
const overheadBytes = 32;
/** After this many busy ticks in a row the input is steady load and no backlog, and ticks count as quiet again. */
const maxBusyTicks = 200;

/**
 * Lets a handler find out whether its caller still waits.
 *
 * A request may have spent any time in the socket buffer of a frozen process. A caller that gave up meanwhile has sent
 * a cancellation, but that is behind the request, so `context.signal` has not fired yet when the handler starts.
 * A write therefore takes three steps:
 *
 * 1. Fix its position among the other writes, by a timestamp or the version that it replaces.
 * 2. Wait for this barrier, and stop if the signal has fired.
 * 3. Commit at that position.
 *
 * The position is then from a time when the call was still open. So the write cannot replace one that began after the
 * call had ended, wherever in these steps the process is frozen.
 */
export class InputBarrier {
  readonly #clock: Clock;
  #quietTicks = 0;
  #busyTicks = 0;
  #bytesInTick = 0;
  #lastTickMs: number;
  /** The quiet tick at which the backlog of the last stall has been read. */
  #caughtUpAt = 0;

  constructor(clock: Clock) {
    this.#clock = clock;
    this.#lastTickMs = clock.now();
    this.#scheduleTick();
  }

  /** Reports that a write has arrived, with the length of its key and value. */
  countWrite(length: number): void {
    this.#bytesInTick += length + overheadBytes;
  }

  /** Resolves when the process has read the input sent before this call. After a stall that takes 250 ms or more. */
  async wait(): Promise<void> {
    this.#detectStall();
    // Later stalls do not extend the wait, so a process that stalls all the time still makes progress.
    const caughtUpAt = this.#caughtUpAt;
    while (this.#quietTicks < caughtUpAt) await sleep(this.#clock, tickMs);
    // The first may end in this turn of the event loop. Sockets are polled between it and the second.
    await sleep(this.#clock, 0);
    await sleep(this.#clock, 0);
  }

  #scheduleTick(): void {
    const tick = (): void => {
      this.#detectStall();
      this.#busyTicks = this.#bytesInTick > quietBytes ? this.#busyTicks + 1 : 0;
      if (this.#busyTicks === 0 || this.#busyTicks > maxBusyTicks) this.#quietTicks += 1;
      this.#bytesInTick = 0;
      this.#lastTickMs = this.#clock.now();
      this.#scheduleTick();
    };
    this.#clock.after(tickMs, tick, { background: true });
  }

  #detectStall(): void {
    if (this.#clock.now() - this.#lastTickMs <= stallMs) return;
    this.#caughtUpAt = this.#quietTicks + backlogTicks;
    this.#busyTicks = 0;
  }
}

/** Resolves after `ms` milliseconds on this clock. */
export function sleep(clock: Clock, ms: number): Promise<void> {
  return new Promise((resolve) => void clock.after(ms, resolve));
}
