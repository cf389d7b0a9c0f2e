import type { Clock, TimerOptions } from "./clock.ts";

/** How many timers in a row make up one peer timeout. A stall of this process uses up only one of them. */
const steps = 10;

/** The shortest of those timers, in milliseconds. Each fires up to 1 ms late, which would add up in shorter ones. */
const minStepMs = 10;

const inBackground: TimerOptions = { background: true };

/**
 * Calls `fn` after the delay, once the sockets have been read. Timers run before I/O, so after a stall of the event
 * loop the awaited bytes may be unread when a timer fires. Use it for periodic checks that count periods, not time.
 *
 * @param options by default, the timer does not keep the process alive
 * @returns a function that cancels the timer
 */
export function afterReads(
  clock: Pick<Clock, "after">,
  delayMs: number,
  fn: () => void,
  options: TimerOptions = inBackground,
): () => void {
  const waitForReads = (): void => {
    // A zero timer runs after the next poll of the sockets.
    cancel = clock.after(0, fn, options);
  };
  let cancel = clock.after(delayMs, waitForReads, options);
  return () => cancel();
}

/**
 * Starts a timeout that blames a peer for its silence. A stall of this process, however long, counts as at most a
 * tenth of the timeout, since the peer may be waiting for our next message. Sockets are read before it expires.
 *
 * @param options by default, the timeout does not keep the process alive
 * @returns a function that cancels the timeout
 */
export function startPeerTimeout(
  clock: Pick<Clock, "after">,
  timeoutMs: number,
  onTimeout: () => void,
  options: TimerOptions = inBackground,
): () => void {
  const stepMs = Math.max(minStepMs, Math.ceil(timeoutMs / steps));
  let cancel: () => void;
  const wait = (leftMs: number): void => {
    if (leftMs > stepMs) cancel = clock.after(stepMs, () => wait(leftMs - stepMs), options);
    else cancel = afterReads(clock, leftMs, onTimeout, options);
  };
  wait(timeoutMs);
  return () => cancel();
}
