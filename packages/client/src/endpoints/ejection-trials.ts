import type { Pool } from "@pipit/balancer";
import type { AttemptReport } from "./attempt-report.ts";

/** An attempt that takes more than this fraction of its time shows that its endpoint may be overloaded. */
const slowShare = 0.25;
/** A slow attempt must also take this many times as long as the quickest success, since some services are always slow. */
const slowFactor = 2;
/** The failed or slow attempts at the remaining endpoints that are worth one trial call. */
const strainPerTrial = 5;
/** A prompt success makes up for this fraction of a failed or slow attempt, so that rare failures never add up. */
const relief = 0.05;
/** Least time between two trial calls, in milliseconds. */
const spacingMs = 500;
/** Each failed trial doubles the strain and the time that the next one needs, up to this factor. */
const maxBackoff = 8;

/**
 * Ends an ejection early if the endpoint is needed and has recovered. Otherwise a fault of two seconds would overload
 * the remaining endpoints for thirty. While their calls fail or are slow, single calls go to an ejected endpoint, and a
 * success restores it. While they cope, no call is risked.
 */
export class EjectionTrials {
  readonly #pool: Pick<Pool, "restore" | "stats">;
  #strain = 0;
  #quickestMs = Number.POSITIVE_INFINITY;
  #backoff = 1;
  #checkedAtMs = Number.NEGATIVE_INFINITY;
  #trialCount = 0;
  /** The endpoint that should get the next call. */
  #dueId: string | undefined = undefined;
  /** The endpoint that has a trial call. */
  #triedId: string | undefined = undefined;

  constructor(pool: Pick<Pool, "restore" | "stats">) {
    this.#pool = pool;
  }

  /** Returns the id of the ejected endpoint that should get this call, if a trial is due. */
  take(): string | undefined {
    const id = this.#dueId;
    if (id === undefined) return undefined;
    this.#dueId = undefined;
    return (this.#triedId = id);
  }

  /** Counts the result of an attempt. Returns whether it was a trial call that restored its endpoint. */
  record({ id, result, isFault, sentAtMs, nowMs, deadlineMs }: AttemptReport): boolean {
    const elapsedMs = nowMs - sentAtMs;
    const isSuccess = result === "ok" && !isFault;
    if (isSuccess && elapsedMs < this.#quickestMs) this.#quickestMs = elapsedMs;
    const isSlow = elapsedMs > slowShare * (deadlineMs - sentAtMs) && elapsedMs > slowFactor * this.#quickestMs;
    if (id === this.#triedId) return this.#endTrial(id, isSuccess);
    if (isFault || isSlow) this.#addStrain(nowMs);
    else if (result === "ok" && this.#strain > 0) this.#strain -= relief;
    return false;
  }

  #endTrial(id: string, isSuccess: boolean): boolean {
    this.#triedId = undefined;
    if (!isSuccess || !this.#ejectedIds().includes(id)) return false;
    this.#backoff = 1;
    return this.#pool.restore(id);
  }

  #addStrain(nowMs: number): void {
    const backoff = this.#backoff;
    this.#strain = Math.min(this.#strain + 1, backoff * strainPerTrial);
    if (this.#strain < backoff * strainPerTrial || nowMs - this.#checkedAtMs < backoff * spacingMs) return;
    this.#strain = 0;
    this.#checkedAtMs = nowMs;
    const ids = this.#ejectedIds();
    this.#backoff = ids.length === 0 ? 1 : Math.min(maxBackoff, 2 * backoff);
    if (ids.length > 0) this.#dueId = ids[this.#trialCount++ % ids.length];
  }

  /** The ejected endpoints, except those that the application has ejected itself. A custom pool may not report any. */
  #ejectedIds(): string[] {
    const all = this.#pool.stats?.() ?? [];
    return all.flatMap(({ id, ejection }) => (ejection === undefined || ejection.reason === "manual" ? [] : [id]));
  }
}
