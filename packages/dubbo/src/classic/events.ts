import type { Writer } from "@pipit/codec";
import type { KeepaliveTarget } from "@pipit/connection/unstable";
import { HessianWriter } from "../hessian/hessian-writer.ts";
import { Flag, type Frame, hessian2, Status } from "./frames.ts";
import { readText, unsupportedSerialization } from "./read-text.ts";
import { type FrameSender, sendFrame } from "./send-frame.ts";

// Events are control frames. Java ignores an unknown event if its text is short. A heartbeat has null instead of text.

/** Text of Dubbo's "read only" event frame, by which a server announces that it is draining. */
export const readOnlyEvent = "R";
/** Text of the event frame by which a server says it has answered all accepted calls and takes no more. Pipit only. */
export const drainedEvent = "D";
/** Text of the event frame by which a client cancels the call with the frame's id. A Pipit extension to Dubbo. */
export const cancelEvent = "C";

type Pinger = FrameSender & Pick<KeepaliveTarget, "traffic">;

const eventFlags = Flag.event | hessian2;
const writeNull = (out: Writer): void => new HessianWriter(out).null();

/** An event is no message. If the limit on messages refused one, no call would catch the error. */
function withoutLimit({ output }: FrameSender): FrameSender {
  return { output, maxSendBytes: Infinity };
}

export function sendEvent(sender: FrameSender, event: string, id = 0n): void {
  sendFrame(withoutLimit(sender), Flag.request | eventFlags, 0, id, (out) => new HessianWriter(out).text(event));
}

/** Sends a Dubbo heartbeat. Its id marks the output sent so far, so the response shows what the peer has received. */
export function sendHeartbeat(sender: Pinger, idFlags = 0n): void {
  sendFrame(
    withoutLimit(sender),
    Flag.request | Flag.twoWay | eventFlags,
    0,
    BigInt(sender.traffic.mark) | idFlags,
    writeNull,
  );
}

/** Handles a Dubbo event frame: replies if required, and returns its text. Undefined for heartbeats and responses. */
export function receiveEvent(sender: Pinger, frame: Frame): string | undefined {
  const { flags, id } = frame;
  if ((flags & Flag.request) === 0) {
    sender.traffic.acknowledgedMark = Number(id & 0xffffn);
    return undefined;
  }
  const isTwoWay = (flags & Flag.twoWay) !== 0;
  if (isTwoWay) sendFrame(withoutLimit(sender), eventFlags, Status.ok, id, writeNull);
  // An unreadable one-way event is almost certainly Java's shutdown notice. If it is not, a client merely reconnects.
  return readText(frame) ?? (isTwoWay || unsupportedSerialization(frame) === undefined ? undefined : readOnlyEvent);
}
