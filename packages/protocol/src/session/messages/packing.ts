import { ProtocolFault } from "@pipit/connection/unstable";
import type { Compression, CompressionAlgorithm } from "../../system/compression.ts";

/*
 * Which compression two peers have in common (wire protocol, section "Compression"). To pack is to compress.
 */

/** Messages shorter than this are never packed. */
export const leastPackedBytes = 1024;

/** Algorithms by their number on the wire. The feature bit of number n is 2^(n − 1). */
const numbers: readonly (CompressionAlgorithm | undefined)[] = [undefined, "deflate", "zstd"];

/** A message being packed. */
export interface Packing {
  readonly body: Uint8Array;
  /** Credit that was spent for an item. It is returned if the item's frame is never written. */
  charge: number;
}

/** The head of a packed message. */
export interface PackedHead {
  readonly algorithm: CompressionAlgorithm;
  /** Size of the message when unpacked. */
  readonly bytes: number;
}

/** The feature bits of the preface that tell what this side can unpack. */
export function featuresOf(compression: Compression | undefined): number {
  return (compression?.algorithms ?? []).reduce((bits, name) => bits | (1 << (numberOf(name) - 1)), 0);
}

/** The first of our algorithms that the peer can unpack. */
export function sharedAlgorithm(
  compression: Compression | undefined,
  features: number,
): CompressionAlgorithm | undefined {
  return compression?.algorithms.find((name) => (features & (1 << (numberOf(name) - 1))) !== 0);
}

export function numberOf(algorithm: CompressionAlgorithm): number {
  return numbers.indexOf(algorithm);
}

/** @throws ProtocolFault when we did not offer to unpack it */
export function algorithmOf(number: number, compression: Compression | undefined): CompressionAlgorithm {
  const name = numbers[number];
  if (name === undefined || compression?.algorithms.includes(name) !== true) {
    throw new ProtocolFault(`Compression ${number} was not offered`);
  }
  return name;
}
