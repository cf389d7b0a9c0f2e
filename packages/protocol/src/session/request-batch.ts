import type { StreamAtClient } from "./stream-at-client.ts";

/**
 * The requests of one socket write. Their calls share this object, so that a flush need not touch each call. A batch
 * keeps the flushed bytes in memory, so a long-lived call copies its request and moves to {@link lasting}.
 */
export class RequestBatch {
  /** The flushed bytes that contain the batch's requests; undefined while they are still in the write buffer. */
  bytes: Uint8Array | undefined = undefined;
  /** Whether the requests were written to the socket. */
  isSent = false;
  /** The one-way calls of the batch, which succeed when it is written. */
  oneways: StreamAtClient[] | undefined = undefined;
}

/** A placeholder request batch for long-lived calls, so that they do not keep their flushed write buffer alive. */
export const lasting: RequestBatch = Object.assign(new RequestBatch(), { bytes: new Uint8Array(0), isSent: true });
