import { type AttemptReport, isPrompt } from "./attempt-report.ts";
import type { EndpointChannel } from "./endpoint-channel.ts";

/** A server that reconnects more than this many milliseconds after an outage has ended had a failure of its own. */
const recoveryMs = 20_000;

/** A route's recovery from a total outage, in which none of its endpoints was reachable. */
export class TotalOutage {
  /** When the first call was answered after the latest outage. Infinity while it lasts. */
  #endedAtMs = Number.NEGATIVE_INFINITY;
  /** The channels that have been failing ever since the outage. */
  #lost = new Set<EndpointChannel>();
  /** When a server last returned from the outage. */
  #returnedAtMs = Number.NEGATIVE_INFINITY;

  /** Records that no endpoint is reachable. May be called many times in one outage. */
  begin(failing: ReadonlySet<EndpointChannel>): void {
    this.#endedAtMs = Number.POSITIVE_INFINITY;
    if (this.#lost.size < failing.size) this.#lost = new Set(failing);
  }

  /**
   * Ends the outage, if there is one. Servers that fail together tend to return together, and the first would get all
   * calls until the others' backoffs end. It takes an answer, since a proxy accepts connections even without a server.
   */
  noteAnswer(failing: ReadonlySet<EndpointChannel>, nowMs: number): void {
    if (this.#endedAtMs !== Number.POSITIVE_INFINITY) return;
    this.#endedAtMs = nowMs;
    for (const channel of failing) channel.resetBackoff();
  }

  /** Records that a channel is reachable. Returns whether its server has just returned from the outage. */
  noteReachable(channel: EndpointChannel, nowMs: number): boolean {
    if (!this.#lost.delete(channel) || nowMs > this.#endedAtMs + recoveryMs) return false;
    this.#returnedAtMs = nowMs;
    return true;
  }

  /** Forgets all channels but those in `failing`, after a change of the endpoint list. */
  retain(failing: ReadonlySet<EndpointChannel>): void {
    for (const channel of this.#lost) if (!failing.has(channel)) this.#lost.delete(channel);
  }

  /** Whether the outage explains a slow attempt: the first server back gets all calls that have waited. */
  excuses(attempt: AttemptReport): boolean {
    return attempt.sentAtMs <= this.#returnedAtMs && !isPrompt(attempt);
  }
}
