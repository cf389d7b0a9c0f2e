import { unreadTimeoutMs } from "@pipit/connection/internal";
import type { Clock } from "@pipit/core";
import { afterReads } from "@pipit/core/internal";
import { ErrorCode } from "./frames.ts";
import type { Http2Stream } from "./http2-stream.ts";
import type { Http2ServerSession } from "./server-session.ts";

const checkIntervalMs = 1000;

/** A reply's unsent bytes at the last check, and for how long they have not changed. */
interface Progress {
  readonly bytes: number;
  readonly stalledMs: number;
}

/**
 * Resets the streams whose single reply is not read, while a connection holds too many replies. The connection stays
 * open, since it may carry the calls of a proxy's other clients.
 */
export class StalledReplies {
  readonly #session: Http2ServerSession;
  readonly #clock: Clock;
  readonly #input: { readonly isPaused: boolean };
  #cancel: (() => void) | undefined;

  /** @param input whether the server has paused reading, so that the client's WINDOW_UPDATE frames cannot arrive */
  constructor(session: Http2ServerSession, clock: Clock, input: { readonly isPaused: boolean }) {
    this.#input = input;
    this.#session = session;
    this.#clock = clock;
  }

  /** Starts the checks, unless they are running. They end once the connection is within its allowance. */
  start(): void {
    if (this.#cancel === undefined) this.#schedule(new Map());
  }

  stop(): void {
    this.#cancel?.();
    this.#cancel = undefined;
  }

  #schedule(replies: ReadonlyMap<Http2Stream, Progress>): void {
    this.#cancel = afterReads(this.#clock, checkIntervalMs, () => this.#check(replies));
  }

  #check(earlier: ReadonlyMap<Http2Stream, Progress>): void {
    const session = this.#session;
    if (!session.hasExcessReplies) return this.stop();
    // If the connection is the bottleneck, or a reply has ended, the client may be reading its replies in turn.
    const mayReadInTurn = session.unfinished || Array.from(earlier.keys()).some((stream) => stream.closed);
    const isExcused = mayReadInTurn || this.#input.isPaused;
    const replies = new Map<Http2Stream, Progress>();
    for (const stream of session.allStreams()) {
      if (stream.isPausable || stream.unsent === undefined) continue;
      const { bytes } = stream.unsent;
      const before = earlier.get(stream);
      const stalledMs = before?.bytes === bytes && !isExcused ? before.stalledMs + checkIntervalMs : 0;
      if (stalledMs < unreadTimeoutMs) replies.set(stream, { bytes, stalledMs });
      else session.abort(stream, ErrorCode.enhanceYourCalm, `The reply was not read for ${stalledMs} ms`);
    }
    this.#schedule(replies);
  }
}
