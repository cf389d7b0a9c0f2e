import type { Clock } from "@pipit/core";
import type { Traffic } from "./traffic.ts";

/**
 * The longest time without progress on a partly transferred message, in milliseconds. Longer than the timeout for a
 * frame, because the chunks of many messages are interleaved on a slow connection.
 */
const stalledMessageMs = 30_000;

/** A long frame makes progress if this many bytes arrive per timeout. Fewer are a slowloris attack. */
const minProgressBytes = 4096;

/** The transfer progress that a {@link StallDetector} monitors. */
export interface StallTarget {
  readonly closed: boolean;
  /** Whether the handshake or a frame is partly received. */
  readonly partial: boolean;
  /** The number of frames received so far. */
  readonly frames: number;
  /** Whether a long message is partly received or partly sent. */
  readonly unfinished: boolean;
  /** A progress counter that increases with each chunk of a large message that is sent or received. */
  readonly chunks: number;
  /** Closes the connection because the peer has stalled. */
  fault(message: string): void;
}

/**
 * Runs `callback` one event loop turn after the delay, and returns a function that cancels it. Timers run before
 * sockets are read, so after the event loop was blocked, the awaited bytes may still be unread when a timer fires.
 */
export function afterReads(clock: Clock, delayMs: number, callback: () => void): () => void {
  const defer = (): void => void (cancel = clock.after(0, callback, { background: true }));
  let cancel = clock.after(delayMs, defer, { background: true });
  return () => cancel();
}

/**
 * Closes a connection whose handshake, frame or long message stays incomplete because the peer does not send or read
 * the rest. A slow or hostile peer could otherwise hold memory indefinitely.
 */
export class StallDetector {
  readonly #clock: Clock;
  readonly #timeoutMs: number;
  readonly #target: StallTarget;
  readonly #traffic: Traffic;
  #cancel: (() => void) | undefined;

  /** Creates a stall detector. @param timeoutMs the longest wait for the rest of the handshake or of a frame */
  constructor(clock: Clock, timeoutMs: number, target: StallTarget, traffic: Traffic) {
    this.#clock = clock;
    this.#timeoutMs = timeoutMs;
    this.#target = target;
    this.#traffic = traffic;
  }

  /** Starts a timer if a transfer is incomplete. Call it when the stream opens, and after each read. */
  check(): void {
    if (this.#cancel !== undefined || this.#target.closed) return;
    if (this.#target.partial) this.#expect("partial", "frames", this.#timeoutMs, "no complete frame received");
    else if (this.#target.unfinished)
      this.#expect("unfinished", "chunks", stalledMessageMs, "no progress on a message");
  }

  stop(): void {
    this.#cancel?.();
    this.#cancel = undefined;
  }

  /** Starts a timer that reports a stalled peer if a partly transferred frame or message makes no progress. */
  #expect(flag: "partial" | "unfinished", counter: "frames" | "chunks", timeoutMs: number, problem: string): void {
    const target = this.#target;
    const traffic = this.#traffic;
    const count = target[counter];
    const { receivedBytes, pauses, isPaused } = traffic;
    this.#cancel = afterReads(this.#clock, timeoutMs, () => {
      this.#cancel = undefined;
      const isArriving = flag === "partial" && traffic.receivedBytes - receivedBytes >= minProgressBytes;
      const wasPaused = isPaused || traffic.pauses !== pauses;
      const isStalled = target[flag] && target[counter] === count && !isArriving && !wasPaused;
      if (isStalled) target.fault(`Peer stalled: ${problem} for ${timeoutMs} ms`);
      this.check();
    });
  }
}
