import type { StreamAtClient } from "./stream-at-client.ts";

/**
 * The requests that are sent in one socket write. Their calls share this object, so that a flush updates them all at
 * once. It keeps the written bytes for retries; a long-lived call copies its request instead, to free that memory.
 */
export class RequestBatch {
  /** The flushed bytes that contain the batch's requests; undefined while they are still in the write buffer. */
  bytes: Uint8Array | undefined = undefined;
  /** Whether this batch of requests has been written to the socket. */
  isSent = false;
  /** The one-way calls whose requests are in this socket write. They succeed as soon as the write is made. */
  oneways: StreamAtClient[] | undefined = undefined;
}

/** An empty, already sent request batch. Long-lived calls switch to it, so that their write buffer can be freed. */
export const lasting: RequestBatch = Object.assign(new RequestBatch(), { bytes: new Uint8Array(0), isSent: true });
