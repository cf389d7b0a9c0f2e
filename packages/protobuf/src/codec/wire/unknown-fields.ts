/** Preserves the fields of a message that its contract does not declare, in the message's `$unknown` property. */
import {
  chargeMemory,
  expected,
  failDeclaredField,
  heavyWords,
  isBytes,
  unknownKey,
  withSegment,
  withUnknown,
} from "@pipit/codec/internal";
import { Input } from "./input.ts";

/** Adds the position of an unknown field, with its tag, to a list of start and end pairs. Joins adjacent fields. */
export function addRange(ranges: number[] | undefined, start: number, end: number): number[] {
  if (ranges === undefined) return [start, end];
  if (ranges[ranges.length - 1] === start) ranges[ranges.length - 1] = end;
  else ranges.push(start, end);
  return ranges;
}

/** Copies the unknown fields at `ranges` of `bytes` to the decoded `message`, and returns it. */
export function keepUnknown(message: unknown, bytes: Uint8Array, ranges: readonly number[]): object {
  chargeMemory(heavyWords + 1);
  const joined = new Uint8Array(ranges.reduce((size, at, i) => size + (i % 2 === 0 ? -at : at), 0));
  for (let i = 0, pos = 0; i < ranges.length; i += 2) {
    const field = bytes.subarray(ranges[i], ranges[i + 1]);
    joined.set(field, pos);
    pos += field.length;
  }
  return withUnknown(message as object, joined);
}

/**
 * Returns the value of a `$unknown` property. Throws unless it is a sequence of whole Protobuf fields, all of which a
 * decoder would skip.
 *
 * @param readField reads the value after a tag, and returns whether the message declares that field
 */
export function checkUnknown(value: unknown, readField: (from: Input, tag: number) => boolean): Uint8Array {
  try {
    if (!isBytes(value)) expected("bytes", value);
    const from = new Input(value, 0, value.length);
    while (from.pos < from.end) {
      const tag = from.tag();
      const { pos } = from;
      if (readField(from, tag)) failDeclaredField(tag >>> 3);
      from.pos = pos;
      from.skip(tag);
    }
    return value;
  } catch (error) {
    throw withSegment(error, `.${unknownKey}`);
  }
}
