import type { ByteStream, Clock } from "@pipit/core";

/** How long a connection that we have ended waits for the peer to end it, too, in milliseconds. */
export const lingerMs = 2000;

/** How long a peer may leave what we sent unread before its connection is closed, in milliseconds. */
export const unreadTimeoutMs = 30_000;

/** Destroys a stream that we have ended if the peer does not end it, too. Call what it returns when the stream is closed. */
export function linger(clock: Clock, stream: ByteStream): () => void {
  return clock.after(lingerMs, () => stream.destroy(), { background: true });
}
