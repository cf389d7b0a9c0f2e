import { HessianReader } from "../hessian/hessian-reader.ts";
import { HessianWriter } from "../hessian/hessian-writer.ts";
import type { FrameOutput } from "./frame-output.ts";
import { Flag, type Frame, hessian2, Status } from "./frames.ts";

// Events are control frames. Java ignores an unknown event if its text is short. A heartbeat has null instead of text.

/** The server is draining: Dubbo's "read only" event. */
export const readOnlyEvent = "R";
/** The server has answered every call that it accepted, and accepts no more. A Pipit extension. */
export const drainedEvent = "D";
/** The caller has cancelled the call with this frame's id. A Pipit extension. */
export const cancelEvent = "C";

const eventFlags = Flag.event | hessian2;

export function sendEvent(output: FrameOutput | undefined, event: string, id = 0n): void {
  output?.send(Flag.request | eventFlags, 0, id, (out) => new HessianWriter(out).text(event));
}

export function sendHeartbeat(output: FrameOutput | undefined): void {
  output?.send(Flag.request | Flag.twoWay | eventFlags, 0, 0n, (out) => new HessianWriter(out).null());
}

/** Responds if the event requires it, and returns its text. Undefined for heartbeats, responses and other values. */
export function receiveEvent(output: FrameOutput | undefined, frame: Frame): string | undefined {
  const { flags, id, bytes, start, end } = frame;
  if ((flags & Flag.request) === 0) return undefined;
  if ((flags & Flag.twoWay) !== 0) output?.send(eventFlags, Status.ok, id, (out) => new HessianWriter(out).null());
  try {
    return start === end ? undefined : new HessianReader(bytes, start, end).readText();
  } catch {
    return undefined;
  }
}
