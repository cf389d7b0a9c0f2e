import type { Http2Limits } from "./limits.ts";

/** On round trips shorter than this many milliseconds, waiting for a WINDOW_UPDATE costs too little to matter. */
const minRoundTripMs = 5;

/** The window doubles once this fraction of it arrives within a round trip, as in grpc-go's BDP estimator. */
const limitingFraction = 2 / 3;

/** The largest window as a fraction of the connection's, so that a few paused readers cannot fill the latter. */
const maxFraction = 1 / 8;

/** After a reduction, the window does not grow for this many milliseconds. Peers treat frequent SETTINGS as a flood. */
const holdMs = 1000;

/**
 * Estimates the initial stream window that a connection's bandwidth-delay product calls for, so that calls on a warm
 * connection do not wait for window updates.
 */
export class PathWindow {
  /** The estimate, in bytes. At least `streamWindowBytes`. */
  bytes: number;
  readonly #limits: Http2Limits;
  /** When the current sample began, and how many bytes the connection had received by then. */
  #sampleFromMs: number = Number.NEGATIVE_INFINITY;
  #sampleFromBytes = 0;
  #heldUntilMs: number = Number.NEGATIVE_INFINITY;

  constructor(limits: Http2Limits) {
    this.#limits = limits;
    this.bytes = limits.streamWindowBytes;
  }

  /** Doubles the window if it limits the throughput. `receivedBytes` is the connection's total so far. */
  measure(receivedBytes: number, nowMs: number, roundTripMs: number): void {
    if (roundTripMs < minRoundTripMs || nowMs < this.#heldUntilMs) return;
    if (nowMs - this.#sampleFromMs >= roundTripMs) {
      this.#sampleFromMs = nowMs;
      this.#sampleFromBytes = receivedBytes;
    }
    if (receivedBytes - this.#sampleFromBytes <= this.bytes * limitingFraction) return;
    const { maxStreamWindowBytes, connectionWindowBytes } = this.#limits;
    if (this.bytes * 2 <= Math.min(maxStreamWindowBytes, connectionWindowBytes * maxFraction)) this.bytes *= 2;
  }

  /** Halves the window until it is at most `maxBytes`, or is `streamWindowBytes` again. */
  reduceTo(maxBytes: number, nowMs: number): void {
    while (this.bytes > Math.max(maxBytes, this.#limits.streamWindowBytes)) this.bytes /= 2;
    this.#heldUntilMs = nowMs + holdMs;
  }
}
