import { printWarning } from "@pipit/core/internal";
import { mayTake } from "../admission/fair-share.ts";

/** Longest interval over which the rate of new replies is averaged to predict a full reply store, in milliseconds. */
const maxWindowMs = 10_000;
/** Longest reply lifetime, in ms, assumed when predicting a full store, so one distant deadline cannot skew it. */
const maxLifetimeMs = 3_600_000;
/** Factor by which the limits suggested in the "reply store will fill up" warning exceed the predicted need. */
const headroom = 1.25;

/** The limits of a memory reply store. */
export interface StoreLimits {
  readonly ttlMs: number;
  readonly maxEntries: number;
  readonly maxBytes: number;
}

/**
 * Warns once when the current rate of calls would fill a memory reply store. By Little's law, the store will hold the
 * rate times the lifetime of an entry, so this is known within seconds, long before the store is full.
 */
export class FillForecast {
  readonly #limits: StoreLimits;
  readonly #windowMs: number;
  #hasWarned = false;
  #startMs = Number.NEGATIVE_INFINITY;
  #calls = 0;
  /** Predicted number of entries that the reply store will hold if calls continue at the current rate. */
  #entries = 0;
  #bytes = 0;

  constructor(limits: StoreLimits) {
    this.#limits = limits;
    this.#windowMs = Math.min(maxWindowMs, limits.ttlMs);
  }

  /** Adds a stored reply to the forecast, and warns if the store would fill up at the current rate. */
  add(nowMs: number, lifetimeMs: number, bytes: number): void {
    if (this.#hasWarned) return;
    if (nowMs - this.#startMs >= this.#windowMs) {
      this.#startMs = nowMs;
      this.#calls = this.#entries = this.#bytes = 0;
    }
    const { ttlMs, maxEntries, maxBytes } = this.#limits;
    const windows = Math.min(lifetimeMs, Math.max(ttlMs, maxLifetimeMs)) / this.#windowMs;
    this.#calls++;
    this.#entries += windows;
    this.#bytes += windows * bytes;
    if (!fits(this.#entries, maxEntries) || !fits(this.#bytes, maxBytes)) this.#warn(nowMs);
  }

  #warn(nowMs: number): void {
    this.#hasWarned = true;
    const { ttlMs, maxEntries, maxBytes } = this.#limits;
    const elapsedMs = Math.max(nowMs - this.#startMs, this.#windowMs / 10);
    const rate = Number(((this.#calls * 1000) / elapsedMs).toPrecision(3));
    const advice = (option: string, perWindow: number, limit: number): string[] => {
      const needed = (perWindow * this.#windowMs) / elapsedMs;
      return fits(needed, limit) ? [] : [`${option} from ${limit} to ${Math.ceil(needed * headroom)}`];
    };
    const raise = [...advice("maxEntries", this.#entries, maxEntries), ...advice("maxBytes", this.#bytes, maxBytes)];
    printWarning(
      `At the current rate of ${rate} once calls a second, the memory reply store will fill up, and then drop ` +
        `replies or refuse calls. In the server option replyStore: memoryReplyStore({ … }), ` +
        `raise ${raise.join(" and ")}, or lower ttlMs from ${ttlMs}`,
      "PipitWarning",
    );
  }
}

/** Whether one caller may hold `held` entries or bytes in a reply store with this `limit`, under fair sharing. */
function fits(held: number, limit: number): boolean {
  return limit === Number.POSITIVE_INFINITY || mayTake(held, limit - held, limit, 0);
}
