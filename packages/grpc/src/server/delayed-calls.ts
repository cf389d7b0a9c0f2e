import { deadlockMs, type MemoryAccount } from "@pipit/connection/unstable";
import { type Clock, type EndOptions, type Method, RpcError, streamsOutput } from "@pipit/core";
import type { Http2ServerSession } from "../http2/server-session.ts";

/**
 * New calls with a response stream wait while unsent DATA, even for paused readers, exceeds `maxUnsentBytes` × this.
 * Since readers may stay paused, these calls are refused after a while.
 */
const pausedFactor = 8;

/** A call that has not been dispatched to the server yet. */
interface DelayedCall {
  readonly method: Method;
  readonly requestSize: number;
  resume(): void;
  refuse?(error: RpcError): void;
}

/** Applies backpressure to a client that is behind in reading its replies: new calls start once it has caught up. */
export class DelayedCalls {
  readonly #session: Http2ServerSession;
  readonly #memory: MemoryAccount;
  readonly #maxUnsentBytes: number;
  readonly #clock: Clock;
  /** The delayed calls, each with the function that cancels its timer, if it has a response stream. */
  #calls: Map<DelayedCall, (() => void) | undefined> | undefined;

  constructor(session: Http2ServerSession, memory: MemoryAccount, { limits, clock }: EndOptions) {
    this.#session = session;
    this.#memory = memory;
    this.#maxUnsentBytes = limits.maxUnsentBytes;
    this.#clock = clock;
  }

  /** Delays the call if too much reply data is unsent. Returns false if the call may start now. */
  delay(call: DelayedCall): boolean {
    if (!this.#mustWait(call.method)) return false;
    (this.#calls ??= new Map()).set(call, streamsOutput(call.method) ? this.#refuseLater(call) : undefined);
    this.#memory.startCall(call.requestSize);
    return true;
  }

  /** Removes a call from the calls that wait for the client to read earlier replies, if it is among them. */
  delete(call: DelayedCall): void {
    this.#calls?.get(call)?.();
    if (this.#calls?.delete(call) === true) this.#memory.endCall(call.requestSize);
  }

  /** Starts, in order of arrival, the calls that were delayed until the client had read earlier replies. */
  resume(): void {
    if (this.#calls === undefined) return;
    for (const call of this.#calls.keys()) {
      if (this.#session.unfinished) return;
      if (this.#mustWait(call.method)) continue;
      this.delete(call);
      call.resume();
    }
    if (this.#calls?.size === 0) this.#calls = undefined;
  }

  /** Refuses a call that waits for paused readers, rather than for a slow connection. Returns a function to cancel that. */
  #refuseLater(call: DelayedCall): () => void {
    const check = (): void => {
      if (this.#session.unfinished) return void this.#calls?.set(call, this.#refuseLater(call));
      const text = "Too many replies wait for paused readers on this connection (limits.maxUnsentBytes of the server)";
      call.refuse?.(new RpcError("resource_exhausted", text));
    };
    return this.#clock.after(deadlockMs, check, { background: true });
  }

  #mustWait(method: Method): boolean {
    const { heldBytes } = this.#session.sender.queue;
    if (heldBytes <= this.#maxUnsentBytes || method.kind === "oneway") return false;
    return this.#session.unfinished || (streamsOutput(method) && heldBytes > this.#maxUnsentBytes * pausedFactor);
  }
}
