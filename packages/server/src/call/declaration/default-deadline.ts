// Tested in packages/conformance/test/guarantees/strict.test.ts.
import type { Clock, IncomingCall, Method } from "@pipit/core";
import { methodPath } from "@pipit/core/internal";

/** The deadline that the caller sent. Without one, the deadline that a client of the method's contract would have sent. */
export function deadlineOf({ deadlineMs }: IncomingCall, { timeoutMs }: Method, clock: Clock): number {
  if (timeoutMs === undefined || deadlineMs !== Number.POSITIVE_INFINITY) return deadlineMs;
  // oxlint-disable-next-line typescript/no-unnecessary-type-conversion -- JavaScript may pass text from the environment
  return clock.now() + Number(timeoutMs);
}

/** The error message for a call that arrived without a deadline, and has exceeded the `timeoutMs` of its method. */
export function methodTimeoutMessage(method: Method): string {
  // Over Dubbo, UDP and HTTP, a timeout that is too long for its field counts as none.
  return (
    `The call arrived without a deadline, and has exceeded the timeoutMs of ${methodPath(method)}, ` +
    `${method.timeoutMs} ms. Send a longer timeout, of at most a week, or raise the contract's`
  );
}
