import { readUtf8 } from "../bytes/text-encodings.ts";

/** The number of sets in the two-way set-associative cache of decoded CBOR map keys. A key's hash selects the set. */
const pairCount = 2048;
/** The size of a key cache slot in 32-bit words: room for a one-byte CBOR header and up to 23 bytes of text. */
const wordsPerSlot = 6;

/** The encoded bytes of the CBOR map keys that the decoder has cached, as 32-bit words. */
let slotWords: Int32Array | undefined;
const slotTexts: string[] = [];
/** The slot (0 or 1) last evicted in the two-way set-associative cache of CBOR map keys. Alternates on each miss. */
let victim = 0;

/**
 * Reads a text key of 3 to 23 bytes at `pos`, or returns `undefined` for any other item. A cached key returns the same
 * string object, because V8's property access is several times slower with a fresh string.
 */
export function findKey(bytes: Uint8Array, view: DataView, pos: number, end: number): string | undefined {
  const size = bytes[pos]! - 0x5f;
  // Negated because the size is NaN at the end of the input, which makes every comparison false.
  if (!(size >= 4 && size <= 4 * wordsPerSlot && pos + size <= end)) return undefined;
  slotWords ??= new Int32Array(2 * pairCount * wordsPerSlot);
  // Hash four bytes at a time; the last word may overlap. The head byte contains the size, so sizes are compared too.
  const last = pos + size - 4;
  const words = (size + 3) >> 2;
  let hash = 0;
  for (let at = pos; at < last; at += 4) hash = Math.imul(hash ^ view.getInt32(at), 0x9e3779b1);
  hash = Math.imul(hash ^ view.getInt32(last), 0x9e3779b1);
  let slot = (hash >>> 21) << 1;
  for (let way = 0; way < 2; way++, slot ^= 1) {
    const from = slot * wordsPerSlot;
    let same = 0;
    while (same < words && slotWords[from + same] === view.getInt32(Math.min(pos + 4 * same, last))) same++;
    if (same === words) return slotTexts[slot];
  }
  // Decode before changing a slot, because invalid UTF-8 throws.
  const text = readUtf8(bytes, pos + 1, pos + size);
  victim ^= 1;
  slot ^= victim;
  for (let i = 0; i < words; i++) slotWords[slot * wordsPerSlot + i] = view.getInt32(Math.min(pos + 4 * i, last));
  slotTexts[slot] = text;
  return text;
}
