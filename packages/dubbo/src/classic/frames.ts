/*
 * Frames of `dubbo://`: a 16-byte header, and a body in Hessian2.
 *
 * offset  size
 *      0     2  da bb
 *      2     1  flags, and in the lower 5 bits the serialization
 *      3     1  status of a response
 *      4     8  request id
 *     12     4  length of the body
 *
 * All numbers are big-endian.
 */

export const headBytes = 16;

/** The bits of a frame's flags byte. */
export const Flag = { request: 0x80, twoWay: 0x40, event: 0x20 } as const;

/** The serialization id of Hessian2, the only supported serialization. */
export const hessian2 = 2;
export const serializationMask = 0x1f;

/** Status codes in a response header. Unlisted values are errors too. */
export const Status = {
  ok: 20,
  serializationError: 25,
  clientTimeout: 30,
  serverTimeout: 31,
  badRequest: 40,
  badResponse: 50,
  serviceNotFound: 60,
  serviceError: 70,
  serverError: 80,
  poolExhausted: 100,
} as const;

/** A received frame. Its body is `bytes[start … end)`, which is valid only until the receiver returns. */
export interface Frame {
  readonly flags: number;
  readonly status: number;
  readonly id: bigint;
  readonly bytes: Uint8Array;
  readonly start: number;
  readonly end: number;
}

/** Whether these first bytes start a `dubbo://` frame; undefined if more bytes are needed to decide. */
export function beginsAsDubbo(first: Uint8Array): boolean | undefined {
  if (first.length === 0) return undefined;
  if (first[0] !== 0xda) return false;
  return first.length === 1 ? undefined : first[1] === 0xbb;
}
