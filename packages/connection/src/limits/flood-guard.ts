import type { SessionLimits } from "@pipit/core";
import { ProtocolFault } from "./protocol-fault.ts";

/** Control frames that are always allowed. */
const freeControlFrames = 10_000;

/**
 * Closes connections that send too many control frames (pings, cancels, credit). Each costs time to handle, so their number is bounded by
 * that of the messages. Each second counts as a message: on a quiet stream the keepalive sends pings for as long as the stream lasts.
 */
export class FloodGuard {
  readonly #mostPerWork: number;
  #control = 0;
  #work = 0;
  /** When the first control frame came. */
  #sinceMs: number | undefined;

  constructor({ maxControlFramesPerCall }: Pick<SessionLimits, "maxControlFramesPerCall">) {
    this.#mostPerWork = maxControlFramesPerCall;
  }

  /** Counts messages: each allows the peer more control frames. */
  countWork(frames: number): void {
    this.#work += frames;
  }

  /** Counts a control frame. @throws ProtocolFault when there are too many */
  countControl(nowMs: number): void {
    this.#control++;
    this.#sinceMs ??= nowMs;
    const seconds = Math.floor((nowMs - this.#sinceMs) / 1000);
    if (this.#control <= freeControlFrames + (this.#work + seconds) * this.#mostPerWork) return;
    throw new ProtocolFault(`${this.#control} control frames for ${this.#work} messages`);
  }
}
