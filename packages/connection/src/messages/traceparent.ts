import { readLatin1, writeUtf8 } from "@pipit/codec/internal";

/*
 * `traceparent` of W3C Trace Context, section 3.2.2: version, trace id, parent id and flags in lower-case hexadecimal digits, none of the ids all zeros.
 * A malformed one from a caller is ignored, and a new trace begins. Each traced call brings one, so it is checked as bytes, at a sixth of the cost of a pattern.
 */

/** `00-`, trace id, parent id and flags. */
export const traceparentBytes = 55;

/** What versions after 00 may be: with more at the end. */
const longer = /^(?!00|ff)[0-9a-f]{2}-(?!0{32})[0-9a-f]{32}-(?!0{16})[0-9a-f]{16}-[0-9a-f]{2}-.*$/u;

const [hyphen, letterF] = [0x2d, 0x66];

/** By character: 0 for the digit 0, 1 for other digits, more for what is none. */
const digits: Uint8Array = new Uint8Array(256).fill(2);
for (let value = 0; value < 16; value++) digits[value.toString(16).charCodeAt(0)] = Math.min(value, 1);

/** Room for a text of the right length, and for one character more, which no valid one has. */
const scratch = new Uint8Array(traceparentBytes + 4);

/** Whether a text is a valid `traceparent`. */
export function isTraceparent(text: string): boolean {
  if (text.length !== traceparentBytes) return text.length > traceparentBytes && longer.test(text);
  return writeUtf8(scratch, 0, text) === traceparentBytes && isPlain(scratch, 0);
}

/** The `traceparent` at `start`, if there is a valid one of {@link traceparentBytes}. */
export function traceparentAt(bytes: Uint8Array, start: number): string | undefined {
  return isPlain(bytes, start) ? readLatin1(bytes, start, start + traceparentBytes) : undefined;
}

function isPlain(bytes: Uint8Array, start: number): boolean {
  return (
    digitsAt(bytes, start, 2) < 2 &&
    !(bytes[start] === letterF && bytes[start + 1] === letterF) &&
    bytes[start + 2] === hyphen &&
    digitsAt(bytes, start + 3, 32) === 1 &&
    bytes[start + 35] === hyphen &&
    digitsAt(bytes, start + 36, 16) === 1 &&
    bytes[start + 52] === hyphen &&
    digitsAt(bytes, start + 53, 2) < 2
  );
}

/** 0 if all are the digit 0, 1 if all are digits, and else more. */
function digitsAt(bytes: Uint8Array, start: number, count: number): number {
  let found = 0;
  for (let index = start; index < start + count; index++) found |= digits[bytes[index] as number] as number;
  return found;
}
