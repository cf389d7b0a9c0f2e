import type { Writer } from "@pipit/codec";
import { HessianReader } from "../hessian/hessian-reader.ts";
import { HessianWriter } from "../hessian/hessian-writer.ts";
import { Flag, type Frame, hessian2, Status } from "./frames.ts";
import { type FrameSender, sendFrame } from "./send-frame.ts";

// Events are control frames. Java ignores an unknown event if its text is short. A heartbeat has null instead of text.

/** The server is draining: Dubbo's "read only" event. */
export const readOnlyEvent = "R";
/** The server has answered every call that it accepted, and accepts no more. A Pipit extension. */
export const drainedEvent = "D";
/** The caller has cancelled the call with this frame's id. A Pipit extension. */
export const cancelEvent = "C";

const eventFlags = Flag.event | hessian2;
const writeNull = (out: Writer): void => new HessianWriter(out).null();

export function sendEvent(sender: FrameSender, event: string, id = 0n): void {
  sendFrame(sender, Flag.request | eventFlags, 0, id, (out) => new HessianWriter(out).text(event));
}

export function sendHeartbeat(sender: FrameSender): void {
  sendFrame(sender, Flag.request | Flag.twoWay | eventFlags, 0, 0n, writeNull);
}

/** Responds if the event requires it, and returns its text. Undefined for heartbeats, responses and other values. */
export function receiveEvent(sender: FrameSender, frame: Frame): string | undefined {
  const { flags, id, bytes, start, end } = frame;
  if ((flags & Flag.request) === 0) return undefined;
  if ((flags & Flag.twoWay) !== 0) sendFrame(sender, eventFlags, Status.ok, id, writeNull);
  try {
    return start === end ? undefined : new HessianReader(bytes, start, end).readText();
  } catch {
    return undefined;
  }
}
