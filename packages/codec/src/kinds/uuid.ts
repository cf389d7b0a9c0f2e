/** Converts UUIDs between their text form and 16 bytes. */
import { unitAt } from "../bytes/code-units.ts";
import { expected, failTruncated } from "../bytes/fault.ts";

const uuidPattern = /^[0-9a-f]{8}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{12}$/i;

/** Validates a UUID, and returns it in lower case, as all Pipit codecs do. */
export function toUuid(value: unknown): string {
  if (typeof value !== "string" || !uuidPattern.test(value)) expected("uuid", value, "range");
  return value.toLowerCase();
}

// Character codes.
const hyphen = 0x2d;
const zero = 0x30;
const nine = 0x39;
const letterA = 0x61;
/** The bit by which an ASCII letter's lower case differs from its upper case. */
const lowerCaseBit = 0x20;

const hexDigits = "0123456789abcdef";
/** The characters of the UUID that is being decoded. The hyphens are never overwritten. */
const charCodes: number[] = /* @__PURE__ */ Array.from({ length: 36 }, () => hyphen);

/** The value of a hexadecimal digit, upper or lower case, by its character code. */
function digit(code: number): number {
  return code <= nine ? code - zero : (code | lowerCaseBit) - letterA + 10;
}

/** Writes the 16 bytes of a UUID. Returns the end position. */
export function writeUuid(bytes: Uint8Array, start: number, value: unknown): number {
  if (typeof value !== "string" || !uuidPattern.test(value)) expected("uuid", value, "range");
  let at = 0;
  for (let i = 0; i < 16; i++, at += 2) {
    if (unitAt(value, at) === hyphen) at++;
    bytes[start + i] = (digit(unitAt(value, at)) << 4) | digit(unitAt(value, at + 1));
  }
  return start + 16;
}

/** Reads the 16 bytes at `start` as a lower-case UUID. */
export function readUuid(bytes: Uint8Array, start: number): string {
  if (bytes.length - start < 16) failTruncated();
  // Concatenation would leave a tree of partial strings, which takes eight times the memory.
  for (let i = 0, at = 0; i < 16; i++) {
    if (i === 4 || i === 6 || i === 8 || i === 10) at++;
    const byte = bytes[start + i] as number;
    charCodes[at++] = unitAt(hexDigits, byte >> 4);
    charCodes[at++] = unitAt(hexDigits, byte & 15);
  }
  return String.fromCharCode(...charCodes);
}
