import type { Clock } from "@pipit/core";
import { startPeerTimeout } from "@pipit/core/internal";

/** The interval, in milliseconds, at which requests that wait for memory are checked for a deadlock. */
export const deadlockMs = 5000;

/** Requests without a deadline wait this many milliseconds for calls that may never end. */
const maxMemoryWaitMs = 120_000;

/**
 * The result of a check:
 *
 * - `deadlocked`: stuck calls hold the memory, so all waiting requests must be refused
 * - `overdue`: the same calls have held it for {@link maxMemoryWaitMs}, and may never end. Nothing else would end the
 *   wait of requests without a deadline, so those must be refused
 * - `wait`: neither
 */
export type Verdict = "deadlocked" | "overdue" | "wait";

/** A call that holds some of the memory. */
export interface Holder {
  /** The call's position in the order in which calls got their memory. */
  readonly sequence: number;
  readonly bytes: number;
  readonly isStuck: boolean;
  readonly mayNeverEnd: boolean;
}

/** The memory that requests wait for. */
export interface CheckedMemory {
  readonly limitBytes: number;
  /** The {@link Holder.sequence} of the next call that gets memory. */
  nextSequence(): number;
  holders(): Iterable<Holder>;
}

/** Checks every {@link deadlockMs} whether waiting for memory can end. Returns the function that stops the checks. */
export function startDeadlockChecks(
  clock: Clock,
  memory: CheckedMemory,
  onVerdict: (verdict: Verdict) => void,
): () => void {
  /** The next sequence number at the start of each recent interval, newest first. */
  const starts: number[] = [];
  const maxIntervals = maxMemoryWaitMs / deadlockMs;
  let cancel: () => void;
  const checkLater = (): void => {
    if (starts.unshift(memory.nextSequence()) > maxIntervals) starts.pop();
    cancel = startPeerTimeout(clock, deadlockMs, () => {
      const verdict = judge(memory, starts[0] ?? 0, starts[maxIntervals - 1] ?? 0);
      checkLater();
      onVerdict(verdict);
    });
  };
  checkLater();
  return () => cancel();
}

/** Holders below `oldSequence` have held their memory for the last interval; those below `overdueSequence`, for all. */
function judge(memory: CheckedMemory, oldSequence: number, overdueSequence: number): Verdict {
  let stuckBytes = 0;
  let overdueBytes = 0;
  for (const { sequence, bytes, isStuck, mayNeverEnd } of memory.holders()) {
    if (sequence < oldSequence && isStuck) stuckBytes += bytes;
    if (sequence < overdueSequence && (isStuck || mayNeverEnd)) overdueBytes += bytes;
  }
  if (stuckBytes > memory.limitBytes) return "deadlocked";
  return overdueBytes > memory.limitBytes ? "overdue" : "wait";
}
