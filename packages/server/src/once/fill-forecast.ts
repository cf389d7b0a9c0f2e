import { printWarning } from "@pipit/core/internal";
import { mayTake } from "../admission/fair-share.ts";

/** Longest window for measuring the rate of stored replies, in milliseconds. A shorter burst is averaged over it. */
const maxWindowMs = 10_000;
/** Cap on a reply's lifetime in the store size forecast, so one distant deadline does not look like steady load. */
const maxLifetimeMs = 3_600_000;
/** Safety factor on the store limits that the warning suggests, since one caller may use only 94 % of a limit. */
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
  /** Projected number of entries in the reply store, if every time window had as many calls as the current one. */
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

/** Whether `held` entries or bytes are within a single caller's fair share of the reply store's `limit`. */
function fits(held: number, limit: number): boolean {
  return limit === Number.POSITIVE_INFINITY || mayTake(held, limit - held, limit, 0);
}
