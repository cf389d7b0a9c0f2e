/* Pipit's extension of Connect's server streams: docs/spec/http-extensions.md, "Heartbeats". */

/** The time between heartbeats, in milliseconds. `Bun.serve` closes a connection after about 10 s of silence. */
export const heartbeatIntervalMs = 5000;

/** A client that waits this long for any byte of a stream with heartbeats takes it for dead, in milliseconds. */
export const heartbeatTimeoutMs = 45_000;

/** The message of the error after {@link heartbeatTimeoutMs}. */
export const heartbeatTimeoutText = "Heartbeat timeout: the server sent nothing for 45000 ms";

/**
 * The request header with which clients outside browsers ask for heartbeats. With the value `1`, a heartbeat may send
 * the response headers. With `wait`, it may not.
 */
export const heartbeatHeader = "pipit-heartbeat";

/** A page asks with this in `accept`, since a new header would fail CORS policies that list the headers. */
export const heartbeatMediaType = "application/vnd.pipit.heartbeat";

/** The server confirms with this parameter of `content-type`, a header that pages of other origins can always read. */
export const heartbeatParameter = "; heartbeat=1";

/** Follows the confirmation if a heartbeat made the server send the headers. A later heartbeat has the metadata. */
export const lateMetadataParameter = "; metadata=late";

/** Whether a `content-type` has one of the two parameters, with any spaces that a gateway has left. */
export function hasParameter(contentType: string, parameter: string): boolean {
  return contentType.split(";").some((one) => `; ${one.trim()}` === parameter);
}
