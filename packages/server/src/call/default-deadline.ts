import { methodPath } from "@pipit/core/internal";
import { deadlineSlackMs, type ServerCall } from "../call/server-call.ts";

/** Gives a call without a deadline the one that a client of its contract would have sent. */
export function defaultDeadline({ core, incoming, method: { timeoutMs } }: ServerCall): number | undefined {
  if (timeoutMs === undefined || incoming.deadlineMs !== Number.POSITIVE_INFINITY) return undefined;
  // oxlint-disable-next-line typescript/no-unnecessary-type-conversion -- JavaScript may pass text from the environment
  return core.clock.now() + Number(timeoutMs);
}

/** The message for a call whose deadline is due; undefined if it is not, or if the caller sent it. */
export function explainDeadline({ incoming, method, deadlineMs, remainingMs }: ServerCall): string | undefined {
  // A nested call that has inherited the deadline may report it a moment early.
  if (deadlineMs === incoming.deadlineMs || remainingMs() >= deadlineSlackMs) return undefined;
  // Over Dubbo, UDP and HTTP, a timeout that is too long for its field counts as none.
  return (
    `The call arrived without a deadline, and has exceeded the timeoutMs of ${methodPath(method)}, ` +
    `${method.timeoutMs} ms (strict rule timeouts). Send a longer timeout, of at most a week, or raise the contract's`
  );
}
