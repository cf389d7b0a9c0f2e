import type { RpcError } from "@pipit/core";
import { fieldOf } from "../http2/headers.ts";

/**
 * Unpacks a message without blocking the event loop, and calls `done` once, later.
 *
 * @param encoding how it is packed, by `grpc-encoding`; undefined if the peer has not said
 * @param maxBytes longest result. Nothing longer is ever allocated
 */
export type Unpack = (
  encoding: string | undefined,
  packed: Uint8Array,
  maxBytes: number,
  done: (result: Uint8Array | RpcError) => void,
) => void;

/** Packs a message by gzip without blocking the event loop, and calls `done` once, later; with undefined if that failed. */
export type Pack = (message: Uint8Array, done: (packed: Uint8Array | undefined) => void) => void;

/** How we pack messages. */
export const packedBy = "gzip";

/** Whether a peer reads messages that are {@link packedBy} gzip, by the fields of its head. */
export function readsPacked(fields: readonly string[]): boolean {
  return fieldOf(fields, "grpc-accept-encoding")?.split(/ *, */).includes(packedBy) === true;
}

/** What {@link Unpack} must know, for `grpc-accept-encoding`. */
export const acceptedEncodings = "identity,deflate,gzip";
