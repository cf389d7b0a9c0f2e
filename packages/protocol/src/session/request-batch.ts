import type { StreamAtClient } from "./stream-at-client.ts";

/**
 * Calls whose requests are flushed together. They share this object, so that a flush need not touch each call. A batch
 * keeps the flushed bytes in memory, so a long-lived call copies its request and moves to {@link lasting}.
 */
export class RequestBatch {
  /** The flushed bytes that contain the requests; undefined while they are still in the output's slab. */
  bytes: Uint8Array | undefined = undefined;
  /** Whether the requests were written to the socket. */
  isSent = false;
  /** The one-way calls of the batch, which succeed when it is written. */
  oneways: StreamAtClient[] | undefined = undefined;
}

/** The batch of long-lived calls, which have copies of their requests if they still need them. */
export const lasting: RequestBatch = Object.assign(new RequestBatch(), { bytes: new Uint8Array(0), isSent: true });
