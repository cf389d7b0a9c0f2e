import type { ServerIdentity } from "@pipit/core";

/*
 * Frames that our servers send beside gRPC's. HTTP/2 has none of these types, so others ignore them.
 */

/** Tells the client of a stream that the handler starts. It has no payload. */
export const acceptedFrame = 0x51;

/**
 * Type of the frame by which our servers tell who they are, right after their SETTINGS. Its payload is the id and the generation as UTF-8, with a null between them. Clients need it for calls that must run only once.
 */
export const identityFrame = 0x50;

/** Longest payload that is read. */
const mostBytes = 512;

export function encodeIdentity({ id, generation }: ServerIdentity): Uint8Array {
  return new TextEncoder().encode(`${id}\0${generation}`);
}

/** Undefined if it is malformed, or if the server has no identity. */
export function decodeIdentity(payload: Uint8Array): ServerIdentity | undefined {
  if (payload.length > mostBytes) return undefined;
  const [id = "", generation, ...rest] = new TextDecoder().decode(payload).split("\0");
  return id === "" || generation === undefined || rest.length > 0 ? undefined : { id, generation };
}
