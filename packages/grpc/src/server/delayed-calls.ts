import type { MemoryAccount } from "@pipit/connection/unstable";
import { type Method, streamsOutput } from "@pipit/core";
import type { Http2ServerSession } from "../http2/server-session.ts";

/**
 * New calls with a response stream wait while unsent DATA, even for paused readers, exceeds `maxUnsentBytes` × this.
 */
const pausedFactor = 8;

/** A call that has not been dispatched to the server yet. */
interface DelayedCall {
  readonly method: Method;
  readonly requestSize: number;
  resume(): void;
}

/** Applies backpressure to a client that is behind in reading its replies: new calls start once it has caught up. */
export class DelayedCalls {
  readonly #session: Http2ServerSession;
  readonly #memory: MemoryAccount;
  readonly #maxUnsentBytes: number;
  #calls: Set<DelayedCall> | undefined;

  constructor(session: Http2ServerSession, memory: MemoryAccount, maxUnsentBytes: number) {
    this.#session = session;
    this.#memory = memory;
    this.#maxUnsentBytes = maxUnsentBytes;
  }

  /** Delays the call if too much reply data is unsent. Returns false if the call may start now. */
  delay(call: DelayedCall): boolean {
    if (!this.#mustWait(call.method)) return false;
    (this.#calls ??= new Set()).add(call);
    this.#memory.startCall(call.requestSize);
    return true;
  }

  /** Removes a call from the calls that wait for the client to read earlier replies, if it is among them. */
  delete(call: DelayedCall): void {
    if (this.#calls?.delete(call) === true) this.#memory.endCall(call.requestSize);
  }

  /** Starts, in order of arrival, the calls that were delayed until the client had read earlier replies. */
  resume(): void {
    if (this.#calls === undefined) return;
    for (const call of this.#calls) {
      if (this.#session.unfinished) return;
      if (this.#mustWait(call.method)) continue;
      this.delete(call);
      call.resume();
    }
    if (this.#calls?.size === 0) this.#calls = undefined;
  }

  #mustWait(method: Method): boolean {
    const { heldBytes } = this.#session.sender.queue;
    if (heldBytes <= this.#maxUnsentBytes || method.kind === "oneway") return false;
    return this.#session.unfinished || (streamsOutput(method) && heldBytes > this.#maxUnsentBytes * pausedFactor);
  }
}
