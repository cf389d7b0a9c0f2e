import type { Reader } from "@pipit/codec";
import { ProtocolFault } from "@pipit/connection/internal";
import { readByte } from "./bytes.ts";
import { Flag } from "./constants.ts";

/** The flags that a type of frame may have. */
interface KnownFlags {
  readonly frame: string;
  readonly mask: number;
}

const messageMask = Flag.message | Flag.chunked | Flag.compressed;

export const itemFlags: KnownFlags = { frame: "item", mask: messageMask | Flag.withoutCredit };
export const replyFlags: KnownFlags = { frame: "reply", mask: messageMask | Flag.fields };
export const requestFlags: KnownFlags = { frame: "request", mask: itemFlags.mask | Flag.fields | Flag.deadline };

/**
 * Reads a frame's flags.
 *
 * @throws ProtocolFault for an unknown flag, since the data it announces cannot be skipped
 */
export function readFlags(reader: Reader, known: KnownFlags): number {
  const flags = readByte(reader);
  if ((flags & ~known.mask) !== 0) throw unknownFlags(flags, known);
  return flags;
}

function unknownFlags(flags: number, { frame, mask }: KnownFlags): ProtocolFault {
  const allowed = mask.toString(16);
  return new ProtocolFault(`Invalid flags 0x${flags.toString(16)} in ${frame} frame: the allowed mask is 0x${allowed}`);
}

/** Whether a frame with these flags contains its complete, uncompressed message. */
export function isWholeAndUncompressed(flags: number): boolean {
  return (flags & (Flag.chunked | Flag.compressed)) === 0;
}
