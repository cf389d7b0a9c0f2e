// Tested in packages/grpc/test/cancelled-uploads.test.ts.
import type { Http2Stream } from "../http2/http2-stream.ts";
import type { Http2ServerSession } from "../http2/server-session.ts";

type EndedStream = Pick<Http2Stream, "closed">;

const barrierPing = new TextEncoder().encode("uploads?");

const minSweepSize = 64;

/**
 * Delays the end of request streams until the client has answered a PING, and the read with that answer is processed.
 *
 * To cancel a stream, clients built on node:http2, such as grpc-js, send END_STREAM and then RST_STREAM. The reset
 * arrives with the answer at the latest, so a cancelled upload does not look complete. One PING is in flight at a time.
 */
export class PingBarrier {
  readonly #session: Pick<Http2ServerSession, "ping">;
  /** The streams that ended before the PING in flight was sent. */
  #pinged = new Map<EndedStream, () => void>();
  /** The streams that ended later, and need the next PING. */
  #unpinged = new Map<EndedStream, () => void>();
  #ping: "none" | "in flight" | "answered" = "none";
  /** The size of {@link #unpinged} at which its closed streams are removed. */
  #sweepAtSize = minSweepSize;

  constructor(session: Pick<Http2ServerSession, "ping">) {
    this.#session = session;
  }

  /** Calls `onEnd` after the next round trip, unless the stream has closed by then. */
  add(stream: EndedStream, onEnd: () => void): void {
    this.#unpinged.set(stream, onEnd);
    if (this.#ping === "none") this.#sendPing();
    // A client that never answers must not accumulate its ended calls here.
    else if (this.#unpinged.size >= this.#sweepAtSize) this.#sweep();
  }

  onPong(payload: Uint8Array): void {
    if (this.#ping === "in flight" && payload[0] === barrierPing[0]) this.#ping = "answered";
  }

  /** Call after each read of the connection. */
  afterRead(): void {
    if (this.#ping !== "answered") return;
    const confirmed = this.#pinged;
    this.#pinged = new Map();
    this.#ping = "none";
    this.#sweep();
    if (this.#unpinged.size > 0) this.#sendPing();
    for (const [stream, onEnd] of confirmed) if (!stream.closed) onEnd();
  }

  #sendPing(): void {
    this.#ping = "in flight";
    this.#pinged = this.#unpinged;
    this.#unpinged = new Map();
    this.#session.ping(barrierPing);
  }

  #sweep(): void {
    for (const stream of this.#unpinged.keys()) if (stream.closed) this.#unpinged.delete(stream);
    this.#sweepAtSize = Math.max(minSweepSize, 2 * this.#unpinged.size);
  }
}
