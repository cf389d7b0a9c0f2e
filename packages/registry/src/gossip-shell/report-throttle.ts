/** Maximum number of instance ids that the failure report throttle remembers per one-second period. */
const maxIds = 1_024;
const periodMs = 1_000;

/**
 * Throttles failure reports to one per instance per second. A client may report thousands of failed calls per second,
 * and each report searches for the instance's owner.
 */
export class ReportThrottle {
  readonly #passed = new Set<string>();
  #sinceMs = Number.NEGATIVE_INFINITY;

  /** Whether a failure report about instance `id` is the first in this second. Further reports are throttled. */
  passes(id: string, nowMs: number): boolean {
    if (nowMs - this.#sinceMs >= periodMs || this.#passed.size >= maxIds) {
      this.#passed.clear();
      this.#sinceMs = nowMs;
    }
    if (this.#passed.has(id)) return false;
    this.#passed.add(id);
    return true;
  }
}
