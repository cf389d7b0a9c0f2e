import type { Call } from "../state/call.ts";
import { WheelTimer } from "../../time/wheel-timer.ts";

/**
 * Starts the timeout of a stream without a deadline. It runs from the start until the server accepts the stream and,
 * for client streaming, from the last request until the reply.
 */
export function startStreamTimeout(call: Call): void {
  const stream = call.useStream();
  stream.timer ??= new WheelTimer(call.core.wheel, () =>
    call.expire(
      stream.inputEnded
        ? "Timed out waiting for the reply after the last request"
        : "Timed out before a server accepted the stream",
    ),
  );
  // Not the cached time of the turn, which may have begun long ago.
  stream.timer.start(call.core.clock.now() + call.plan.timeoutMs);
}
