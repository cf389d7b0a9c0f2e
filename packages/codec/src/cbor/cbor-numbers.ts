/** Reads consecutive numbers of a CBOR array in one loop, without a call and an allocation per number. */
import { bytes, end, pos, seek, view } from "./cbor-input.ts";

/**
 * Whether a CBOR item with the first byte `head` may be a number, so that the fast loop for number arrays is worth
 * trying. That loop ({@link readNumbers}) leaves out -1 to -24, which rarely occur in long sequences.
 */
export function mayBeNumber(head: number): boolean {
  return head <= 0x3b || head >= 0xfa;
}

/** Whether the next CBOR item is a 64-bit float, or an integer so large that V8 also stores it as a double. */
export function isDoubleNext(): boolean {
  const head = bytes[pos];
  if (head === 0x1b || head === 0x3b) {
    // A 64-bit integer is below 2^53 if its top 11 bits are 0.
    const isSafeInteger = pos + 2 < end && bytes[pos + 1] === 0 && bytes[pos + 2]! < 0x20;
    return isSafeInteger;
  }
  return head === 0xfb;
}

/** Decodes consecutive CBOR numbers into `items[from..to]`, stopping at any other item. Returns the next index. */
export function readNumbers(items: unknown[], from: number, to: number): number {
  /** The last byte offset at which a CBOR number of the maximum size (9 bytes) still fits in the message. */
  const lastStart = end - 9;
  let at = pos;
  let i = from;
  for (; i < to && at <= lastStart; i++) {
    const head = bytes[at]!;
    if (head === 0xfb) {
      items[i] = view.getFloat64(at + 1);
      at += 9;
    } else if (head < 24) {
      items[i] = head;
      at++;
    } else if (head === 0x19 || head === 0x39) {
      const argument = view.getUint16(at + 1);
      items[i] = head === 0x19 ? argument : ~argument;
      at += 3;
    } else if (head === 0x18 || head === 0x38) {
      const argument = bytes[at + 1]!;
      items[i] = head === 0x18 ? argument : ~argument;
      at += 2;
    } else if (head === 0x1b || head === 0x3b) {
      const high = view.getUint32(at + 1);
      // Around ±2^53, `readItem` decides between number and bigint.
      if (high === 0x1fffff) break;
      if (high > 0x1fffff) {
        const argument = view.getBigUint64(at + 1);
        items[i] = head === 0x1b ? argument : ~argument;
      } else {
        const argument = high * 0x100000000 + view.getUint32(at + 5);
        items[i] = head === 0x1b ? argument : -1 - argument;
      }
      at += 9;
    } else if (head === 0x1a) {
      items[i] = view.getUint32(at + 1);
      at += 5;
    } else if (head === 0x3a) {
      items[i] = -1 - view.getUint32(at + 1);
      at += 5;
    } else break;
  }
  seek(at);
  return i;
}
