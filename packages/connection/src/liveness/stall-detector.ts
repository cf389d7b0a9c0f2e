import { PeerTimer } from "./peer-timer.ts";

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
 * Closes a connection whose handshake, frame or long message stays incomplete because the peer does not send or read
 * the rest. A slow or hostile peer could otherwise hold memory indefinitely.
 */
export class StallDetector extends PeerTimer {
  /**
   * Starts a timer if a transfer is incomplete. Call it when the stream opens, and after each read.
   *
   * @param timeoutMs the longest wait for the rest of the handshake or of a frame
   */
  check(target: StallTarget, timeoutMs: number): void {
    if (this.isRunning || target.closed || !(target.partial || target.unfinished)) return;
    const { partial, frames, chunks } = target;
    const delayMs = partial ? timeoutMs : stalledMessageMs;
    this.start(delayMs, ({ receivedBytes, wasPaused }) => {
      const isStalled = partial
        ? target.partial && target.frames === frames && receivedBytes < minProgressBytes
        : target.unfinished && target.chunks === chunks;
      const problem = partial ? "no complete frame received" : "no progress on a message";
      if (isStalled && !wasPaused) target.fault(`Peer stalled: ${problem} for ${delayMs} ms`);
      this.check(target, timeoutMs);
    });
  }
}
