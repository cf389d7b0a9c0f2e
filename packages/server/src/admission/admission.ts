import type { CallSource } from "@pipit/core";
import { mayTake } from "./fair-share.ts";
import { WaitingLane } from "./waiting-lane.ts";

/*
 * Admission control: which calls may run. At most `maxConcurrentCalls` run at once, each in a "place", and no connection gets more than its
 * fair share of the places (`fair-share.ts`). Other calls wait in a short queue with three lanes, one per criticality; within a lane the
 * connections take turns. The queue is bounded by length and by waiting time. A call that is predicted to miss its deadline is refused at
 * once, so that the client can still send it elsewhere.
 *
 * Whenever a place becomes free, every waiting call that is allowed to run is started. So a call that may run when it arrives never
 * overtakes one of its own connection, and of others only those that hold more than their share.
 *
 * The predicted wait is the number of calls ahead times the mean interval at which places become free, measured while there is a queue.
 * The predicted running time follows from the same mean by Little's law: since all places are taken, it is the interval times their number.
 * Twice that is reserved, since running times vary.
 */

/** A call that waits for a place. */
export interface Waiting {
  readonly source: CallSource;
  readonly criticality: 0 | 1 | 2;
  /** The call's deadline; Infinity if there is none. */
  readonly answerByMs: number;
}

/** What {@link Admission.enter} decided: `full` and `too late` refuse the call. */
export type Decision = "run" | "wait" | "full" | "too late";

/** Options of {@link Admission}. */
export interface AdmissionOptions<W extends Waiting> {
  readonly maxConcurrentCalls: number;
  readonly maxQueuedCalls: number;
  readonly maxQueueWaitMs: number;
  readonly now: () => number;
  /** A call that has waited may run now. */
  readonly onAdmitted: (waiting: W) => void;
  /** A waiting call was removed from the queue, for one that matters more or whose connection has fewer. */
  readonly onEvicted: (waiting: W) => void;
}

/** Smallest weight of a new sample in the moving average of the interval: it then covers about the last 50. */
const leastWeight = 0.02;
/** Least weight of the next sample after the queue was empty, since the average may be old. */
const freshWeight = 0.1;
/** A call is assumed to run this many times as long as the mean. With the mean itself, about half of the calls would be too late. */
const serviceMargin = 2;

/** The concurrency limit and its queue. Has no timers and no I/O. */
export class Admission<W extends Waiting> {
  readonly #options: AdmissionOptions<W>;
  /** By criticality. */
  readonly #lanes: readonly [WaitingLane<W>, WaitingLane<W>, WaitingLane<W>];
  readonly #mayRun = (source: CallSource): boolean =>
    mayTake(source.running, this.#places - this.#running, this.#places);
  readonly #places: number;
  #running = 0;
  #queued = 0;
  /** When a place last became free while calls waited. */
  #lastFreeMs: number | undefined;
  /** Moving average of the interval at which places become free. */
  #intervalMs = 0;
  /** Weight of the next sample in it. */
  #weight = 1;

  constructor(options: AdmissionOptions<W>) {
    this.#options = options;
    this.#places = options.maxConcurrentCalls;
    this.#lanes = [new WaitingLane(), new WaitingLane(), new WaitingLane()];
  }

  get running(): number {
    return this.#running;
  }

  get queued(): number {
    return this.#queued;
  }

  /** Takes a place if one is free and the connection may have another. The fast path: nothing else is decided. */
  tryRun(source: CallSource): boolean {
    if (!this.#mayRun(source)) return false;
    source.running++;
    this.#running++;
    return true;
  }

  /** Decides about a call for which {@link tryRun} found no place. */
  enter(call: W): Decision {
    if (this.tryRun(call.source)) return "run";
    // The first one always waits: the average is measured only while there is a queue, and a bad old one could otherwise refuse all calls
    // for ever.
    const { maxConcurrentCalls, maxQueuedCalls, maxQueueWaitMs, now } = this.#options;
    const isFirst = this.#queued === 0;
    const waitMs = isFirst ? 0 : this.#predictedWaitMs(call);
    const serviceMs = isFirst ? 0 : serviceMargin * maxConcurrentCalls * this.#intervalMs;
    if (waitMs > maxQueueWaitMs || waitMs + serviceMs >= call.answerByMs - now()) return "too late";
    if (this.#queued >= maxQueuedCalls && !this.#evictFor(call)) return "full";
    this.#lanes[call.criticality].add(call);
    this.#queued++;
    return "wait";
  }

  /** Removes a call from the queue. Does nothing if it is not there. */
  leave(call: W): void {
    if (this.#lanes[call.criticality].delete(call)) this.#queued--;
  }

  /**
   * A call of this connection has ended. Its place goes to the most critical lane, there to the connection whose turn it is, and there to
   * the call that has waited longest. Connections that hold more than their share are skipped.
   */
  free(source: CallSource): void {
    source.running--;
    this.#running--;
    if (this.#queued > 0) this.#admitWaiting();
    else if (this.#lastFreeMs !== undefined) {
      this.#lastFreeMs = undefined;
      this.#weight = Math.max(this.#weight, freshWeight);
    }
  }

  #admitWaiting(): void {
    this.#measure();
    for (let next = this.#takeFirst(); next !== undefined; next = this.#takeFirst()) {
      next.source.running++;
      this.#running++;
      this.#options.onAdmitted(next);
    }
  }

  /** How long a refused caller should wait before a retry, in milliseconds: until the queue is worked off. */
  retryAfterMs(): number {
    return Math.ceil(Math.min(this.#options.maxQueueWaitMs, Math.max(1, this.#queued * this.#intervalMs)));
  }

  #predictedWaitMs({ criticality, source }: W): number {
    let ahead = this.#lanes[criticality].aheadOf(source);
    for (let lane = criticality + 1; lane <= 2; lane++) ahead += this.#lanes[lane as 1 | 2].size;
    return (ahead + 1) * this.#intervalMs;
  }

  /**
   * Makes room for a call in a full queue, if it can. From the lowest lane that has one, it evicts the youngest call of the connection with
   * the most calls there. In the call's own lane that connection must have more calls than the call's own connection will have.
   */
  #evictFor({ criticality, source }: W): boolean {
    for (let lane = 0; lane <= criticality; lane++) {
      const waiting = this.#lanes[lane as 0 | 1 | 2];
      const victim = waiting.youngestOfMost(lane < criticality ? 1 : waiting.countOf(source) + 2);
      if (victim === undefined) continue;
      this.leave(victim);
      this.#options.onEvicted(victim);
      return true;
    }
    return false;
  }

  #takeFirst(): W | undefined {
    for (const lane of [2, 1, 0] as const) {
      const first = this.#lanes[lane].take(this.#mayRun);
      if (first === undefined) continue;
      this.#queued--;
      return first;
    }
    return undefined;
  }

  /** Measures the interval since a place last became free. */
  #measure(): void {
    const now = this.#options.now();
    if (this.#lastFreeMs !== undefined) {
      const sample = now - this.#lastFreeMs;
      this.#intervalMs += this.#weight * (sample - this.#intervalMs);
      // Weights 1, 1/2, 1/3 … give the plain mean at first.
      this.#weight = Math.max(leastWeight, this.#weight / (1 + this.#weight));
    }
    this.#lastFreeMs = now;
  }
}
