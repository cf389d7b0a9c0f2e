import type { Reader } from "@pipit/codec";
import { ProtocolFault } from "@pipit/connection/unstable";
import { readByte } from "./bytes.ts";
import { Flag, knownFlags } from "./constants.ts";

/**
 * Reads a frame's flags. `known` is `knownFlags[frame]`, which would be a slow lookup here.
 *
 * @throws ProtocolFault for an unknown flag, since the data it announces cannot be skipped
 */
export function readFlags(reader: Reader, frame: keyof typeof knownFlags, known: number): number {
  const flags = readByte(reader);
  if ((flags & ~known) !== 0) throw unknownFlags(flags, frame);
  return flags;
}

function unknownFlags(flags: number, frame: keyof typeof knownFlags): ProtocolFault {
  const known = knownFlags[frame].toString(16);
  return new ProtocolFault(`Invalid flags 0x${flags.toString(16)} in ${frame} frame: the allowed mask is 0x${known}`);
}

/** Whether a frame with these flags contains its complete, uncompressed message. */
export function isPlain(flags: number): boolean {
  return (flags & (Flag.chunked | Flag.compressed)) === 0;
}
