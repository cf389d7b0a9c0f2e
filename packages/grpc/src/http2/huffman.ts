import { ErrorCode, Http2Fault } from "./frames.ts";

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

/** Bit offset of the decoded symbol (9 bits) in a Huffman table entry. The low 8 bits hold the next decoder state. */
const symbolShift = 8;
const hasSymbol = 1 << 17;

interface HuffmanTable {
  /** The Huffman decoder's transitions: for each state and 4 input bits, the next state and any decoded symbol. */
  readonly steps: Int32Array;
  /** For each Huffman decoder state, 1 if a string may end there, since only padding followed the last symbol. */
  readonly mayEnd: Uint8Array;
}

/** The lookup table for decoding HPACK's Huffman code, built on first use. */
let table: HuffmanTable | undefined;

/** The buffer that all but the longest strings are decoded into. */
let scratch: Buffer | undefined;

/**
 * Decodes `bytes[start … end)` to a string with one character per byte.
 *
 * @throws Http2Fault for invalid padding or an EOS symbol
 */
export function decodeHuffman(bytes: Uint8Array, start: number, end: number): string {
  const { steps, mayEnd } = (table ??= buildTable());
  let node = 0;
  // No code is shorter than 5 bits.
  const text =
    (end - start) * 2 <= 4096 ? (scratch ??= Buffer.allocUnsafeSlow(4096)) : Buffer.allocUnsafeSlow((end - start) * 2);
  let length = 0;
  for (let pos = start; pos < end; pos++) {
    const byte = bytes[pos] as number;
    for (let shift = 4; shift >= 0; shift -= 4) {
      const step = steps[node * 16 + ((byte >> shift) & 15)] as number;
      if (step >= hasSymbol) {
        const symbol = (step >> symbolShift) & 511;
        if (symbol === endOfString)
          throw new Http2Fault(ErrorCode.compressionError, "EOS symbol inside a Huffman-coded string");
        text[length++] = symbol;
      }
      node = step & 255;
    }
  }
  if (mayEnd[node] === 0) throw new Http2Fault(ErrorCode.compressionError, "Invalid padding in a Huffman-coded string");
  return text.toString("latin1", 0, length);
}

/** A Huffman tree node: its child indexes for the bits 0 and 1. A negative value is a leaf with symbol `-2 - value`. */
type Node = [zero: number, one: number];
const unset = -1;

function buildTable(): HuffmanTable {
  const nodes = buildTree();
  const mayEnd = new Uint8Array(nodes.length);
  for (let node = 0, bits = 0; bits <= maxPaddingBits; bits++) {
    mayEnd[node] = 1;
    node = (nodes[node] as Node)[1];
  }
  const steps = new Int32Array(nodes.length * 16);
  for (let index = 0; index < steps.length; index++) steps[index] = takeFourBits(nodes, index >> 4, index & 15);
  return { steps, mayEnd };
}

/** Computes a Huffman decoding table entry: the tree node reached after 4 input bits, and any decoded symbol. */
function takeFourBits(nodes: readonly Node[], from: number, bits: number): number {
  let node = from;
  let found = 0;
  for (let shift = 3; shift >= 0; shift--) {
    node = (nodes[node] as Node)[(bits >> shift) & 1] as number;
    if (node >= 0) continue;
    found = hasSymbol | ((-2 - node) << symbolShift);
    node = 0;
  }
  return node | found;
}

function buildTree(): Node[] {
  const lengths = Array.from(codeLengths, (letter) =>
    letter >= "a" ? letter.charCodeAt(0) - 97 : letter.charCodeAt(0) - 39,
  );
  const symbols = lengths.map((length, symbol) => ({ length, symbol }));
  symbols.sort((a, b) => a.length - b.length || a.symbol - b.symbol);
  const nodes: Node[] = [[unset, unset]];
  let code = 0;
  let before = 0;
  for (const { length, symbol } of symbols) {
    code *= 2 ** (length - before); // up to 30 bits, so that it stays a small integer
    before = length;
    let node = 0;
    for (let shift = length - 1; shift > 0; shift--) {
      const place = nodes[node] as Node;
      const bit = (code >> shift) & 1;
      if (place[bit] === unset) place[bit] = nodes.push([unset, unset]) - 1;
      node = place[bit] as number;
    }
    (nodes[node] as Node)[code & 1] = -2 - symbol;
    code++;
  }
  return nodes;
}
