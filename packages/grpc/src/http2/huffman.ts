import { readLatin1, viewOf } from "@pipit/codec/internal";
import { compressionError } from "./frames.ts";

/*
 * Decodes HPACK's Huffman code (RFC 7541, appendix B). There is no encoder: repeated header fields are indexed, so
 * Huffman coding would save almost nothing.
 */

/**
 * The bit length of HPACK's Huffman code for each symbol from 0 to 256, as letters: `a` is 0, `z` is 25, `A` is 26. The
 * codes are computed from the lengths, since they are canonical: they ascend by length, then by symbol.
 */
const codeLengths =
  "nxCCCCCCCyECCECCCCCCCCECCCCCCCCCgkkmngilkkiligggfffggggggghipgmknghhhhhhhhhhhhhhhhhhhh" +
  "hhihintnogpfgfgfgggfhhgggfghgffghhhhhplonCuwuuwwwxwxxxxxyxyywxyxxxxvwxwxxywvuwwxxvxwwy" +
  "vwxxvvwvxwxxuwwwxwwxAAutwxwzAAABBAyztvABBAByvvAACBBBuyuvwvvxwwzzyyAxABAABBBBBCBBBBBAE";

/** The end-of-string (EOS) symbol of HPACK's Huffman code. Inside a string it is a decoding error. */
const endOfString = 256;

/** Maximum padding bits at the end of a Huffman-coded HPACK string. A whole byte or more is a decoding error. */
const maxPaddingBits = 7;

/** Input bits per table lookup. Only printable ASCII characters have codes this short, and often two of them fit. */
const lookupBits = 12;
const maxCodeBits = 30;

/** From this encoded length on, a string is read in words. */
const minWordwiseBytes = 16;

interface HuffmanTable {
  /**
   * What each value of the next {@link lookupBits} bits decodes to, from the low byte up: the number of bits used, the
   * number of symbols (0 for a longer code), and one or two symbols.
   */
  readonly steps: Int32Array;
  readonly lengths: readonly number[];
  /** The symbols in the order of their codes. */
  readonly symbols: readonly number[];
  /** The number of codes of each length. */
  readonly counts: readonly number[];
}

/** Is notified of text that needs validation. */
export interface TextObserver {
  /** Set to false when a decoded character is not printable ASCII. */
  isPrevalidated: boolean;
}

/** Built on first use. */
let table: HuffmanTable | undefined;

/** The buffer that all but the longest strings are decoded into. */
const scratch = new Uint8Array(4096);

/**
 * Decodes `bytes[start … end)` to a string with one character per byte.
 *
 * @throws Http2Fault for invalid padding or an EOS symbol
 */
export function decodeHuffman(bytes: Uint8Array, start: number, end: number, observer?: TextObserver): string {
  const { steps, lengths, symbols, counts } = (table ??= buildTable());
  // No code is shorter than 5 bits.
  const text = (end - start) * 2 <= scratch.length ? scratch : new Uint8Array((end - start) * 2);
  let length = 0;
  let pos = start;
  // The unread input is the low `count` bits of `bits`, and the bytes from `pos` on.
  let bits = 0;
  let count = 0;
  if (end - start >= minWordwiseBytes) {
    // Two lookups per 32-bit read, with no branch that depends on code lengths, until a long code or the last bytes.
    const view = viewOf(bytes);
    let bit = 0;
    for (const lastBit = (end - start - 4) * 8; bit < lastBit;) {
      const word = view.getInt32(start + (bit >> 3)) << (bit & 7);
      const first = steps[word >>> (32 - lookupBits)] as number;
      const second = steps[(word << (first & 0xff)) >>> (32 - lookupBits)] as number;
      if (second === 0) break;
      text[length] = first >> 16;
      text[length + 1] = first >> 24;
      length += (first >> 8) & 0xff;
      text[length] = second >> 16;
      text[length + 1] = second >> 24;
      length += (second >> 8) & 0xff;
      bit += (first + second) & 0xff;
    }
    pos += bit >> 3;
    bits = bytes[pos++] as number;
    count = 8 - (bit & 7);
  }
  for (;;) {
    while (count <= 16 && pos < end) {
      bits = (bits << 8) | (bytes[pos++] as number);
      count += 8;
    }
    const next = count >= lookupBits ? bits >>> (count - lookupBits) : bits << (lookupBits - count);
    const step = steps[next & ((1 << lookupBits) - 1)] as number;
    const usedBits = step & 0xff;
    if (step !== 0 && usedBits <= count) {
      text[length] = step >> 16;
      text[length + 1] = step >> 24;
      length += (step >> 8) & 0xff;
      count -= usedBits;
      continue;
    }
    // Padding is the start of EOS, which consists of ones.
    if (count <= maxPaddingBits && (~bits & ((1 << count) - 1)) === 0) return readLatin1(text, 0, length);
    const first = (step >> 16) & 0xff;
    if (step !== 0 && (lengths[first] as number) <= count) {
      text[length++] = first;
      count -= lengths[first] as number;
      continue;
    }
    // A long code is read bit by bit. `offset` is its distance from the first code of the current length.
    let offset = 0;
    let index = 0;
    for (let size = 1; ; size++) {
      if (count === 0) {
        if (pos === end) throw compressionError("Invalid padding in a Huffman-coded string");
        bits = bytes[pos++] as number;
        count = 8;
      }
      offset = 2 * offset + ((bits >>> --count) & 1);
      if (offset < (counts[size] as number)) break;
      offset -= counts[size] as number;
      index += counts[size] as number;
    }
    const symbol = symbols[index + offset] as number;
    if (symbol === endOfString) throw compressionError("EOS symbol inside a Huffman-coded string");
    if (observer !== undefined && (symbol < 0x20 || symbol > 0x7e)) observer.isPrevalidated = false;
    text[length++] = symbol;
  }
}

function buildTable(): HuffmanTable {
  const lengths = Array.from(codeLengths, (letter) => letter.charCodeAt(0) - (letter >= "a" ? 97 : 39));
  const lengthOf = (symbol: number): number => lengths[symbol] as number;
  const symbols = [...lengths.keys()].sort((a, b) => lengthOf(a) - lengthOf(b) || a - b);
  const counts = new Array<number>(maxCodeBits + 1).fill(0);
  for (const length of lengths) (counts[length] as number)++;
  // Canonical codes ascend, so each symbol takes the next range of the table, and each second symbol a part of that.
  const steps = new Int32Array(1 << lookupBits);
  let start = 0;
  for (const first of symbols.filter((symbol) => lengthOf(symbol) <= lookupBits)) {
    const end = start + (steps.length >> lengthOf(first));
    for (const second of symbols) {
      const bits = lengthOf(first) + lengthOf(second);
      if (bits > lookupBits) break;
      steps.fill(bits | (2 << 8) | (first << 16) | (second << 24), start, (start += steps.length >> bits));
    }
    steps.fill(lengthOf(first) | (1 << 8) | (first << 16), start, end);
    start = end;
  }
  return { steps, lengths, symbols, counts };
}
