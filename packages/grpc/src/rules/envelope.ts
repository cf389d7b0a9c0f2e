import { FrameAssembler, type FrameLayout } from "@pipit/connection/unstable";
import { RpcError } from "@pipit/core";

/** Before each message: whether it is compressed (0 or 1), and its length in 4 bytes. */
export const messageHeadBytes = 5;

/** Receives whole messages. */
export interface MessageSink {
  /** Longest message, in bytes. */
  readonly maxMessageBytes: number;
  /** Whether to go on: a message may have ended the call. */
  readonly isReading: boolean;
  /** A message is `bytes[start … end)`, valid only until this returns. */
  onMessage(bytes: Uint8Array, start: number, end: number, isCompressed: boolean): void;
}

/** A partly received message. */
export type PartialMessage = FrameAssembler<MessageSink>;

const layout: FrameLayout<MessageSink> = { headerBytes: messageHeadBytes, frameBytes, readFrames };

/**
 * Cuts a body into messages: passes on the whole ones in `bytes[start … end)`, and returns the last one if it has come only in part. Give that
 * back with the next bytes.
 *
 * @throws RpcError for a message that is too long, or whose head is malformed
 */
export function readMessages(
  partial: PartialMessage | undefined,
  bytes: Uint8Array,
  start: number,
  end: number,
  sink: MessageSink,
): PartialMessage | undefined {
  const from = partial === undefined ? start : partial.resume(bytes, start, end, sink);
  if (partial?.isPartial === true) return partial;
  const pos = readFrames(bytes, from, end, sink);
  if (pos === end) return undefined;
  const rest = new FrameAssembler(layout);
  rest.hold(bytes, pos, end, sink);
  return rest;
}

function readFrames(bytes: Uint8Array, start: number, end: number, sink: MessageSink): number {
  let pos = start;
  while (pos < end && sink.isReading) {
    const next = end - pos < messageHeadBytes ? end + 1 : pos + frameBytes(bytes, pos, sink);
    if (next > end) return pos;
    sink.onMessage(bytes, pos + messageHeadBytes, next, bytes[pos] === 1);
    pos = next;
  }
  return end;
}

/** Validates the prefix at `pos`, and returns the size of the message with its prefix. */
function frameBytes(bytes: Uint8Array, pos: number, { maxMessageBytes }: MessageSink): number {
  const flag = bytes[pos] as number;
  if (flag > 1) throw new RpcError("internal", `Message with the unknown flag ${flag}`);
  const high = ((bytes[pos + 1] as number) << 24) | ((bytes[pos + 2] as number) << 16);
  const length = (high | ((bytes[pos + 3] as number) << 8) | (bytes[pos + 4] as number)) >>> 0;
  if (length <= maxMessageBytes) return messageHeadBytes + length;
  throw new RpcError(
    "resource_exhausted",
    `Message of ${length} bytes: at most ${maxMessageBytes} are accepted (limits.maxMessageBytes)`,
  );
}
