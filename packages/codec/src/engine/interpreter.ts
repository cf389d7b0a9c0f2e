/**
 * Encodes and decodes without generated code. The interpreter is slower, but works where `new Function` is forbidden
 * and reports precise errors, so compiled codecs fall back to it on any error.
 */
import { decodeWithHead, encodeWithHead } from "./bits.ts";
import { fail, toCodecError } from "../bytes/fault.ts";
import { beginHeavyValues, checkHeavyValues, endHeavyValues, heavyValuesSoFar } from "../bytes/heavy-values.ts";
import type { Plan } from "./plan.ts";
import { DecodeState, EncodeState, freeValuesIn } from "./state.ts";
import { writeText } from "../bytes/text.ts";
import type { Writer } from "../bytes/writer.ts";

/**
 * Appends the encoding of `value`.
 *
 * @param requiresDefaults whether fields with a default must be present, as they are in decoded values
 * @throws CodecError, and leaves `writer.pos` unchanged
 */
export function interpretEncode(plan: Plan, writer: Writer, value: unknown, requiresDefaults = false): void {
  const { node, hasText } = plan;
  const start = writer.pos;
  try {
    if (node.wholeMessage !== undefined) {
      const before = heavyValuesSoFar();
      node.wholeMessage.encode(writer, value);
      return checkHeavyValues(before, writer.pos - start);
    }
    // `writeText` returns -1 if a string assumed to be narrow was wide. The message is then written again.
    for (let end = -1; end < 0;) {
      const before = heavyValuesSoFar();
      const out = new EncodeState(writer, requiresDefaults, plan.wide === true);
      encodeWithHead(out, node, value);
      end = writer.pos;
      if (hasText) {
        end = writeText(writer, end, out.narrow, out.wide);
        plan.wide = end < 0 || out.wide.length > 0;
        writer.pos = Math.max(start, end);
      }
      if (end >= 0) checkHeavyValues(before, end - start);
      if (end >= 0 && out.freeValues > freeValuesIn(end - start)) {
        fail("limit", `${out.freeValues} zero-size elements exceed the limit for a ${end - start}-byte message`);
      }
    }
  } catch (error) {
    writer.pos = start;
    throw toCodecError(error);
  }
}

/** Decodes the message that fills `bytes[start..end]`, without generated code. @throws CodecError */
export function interpretDecode(
  { node, hasText, foreign }: Plan,
  bytes: Uint8Array,
  view: DataView | undefined,
  start: number,
  end: number,
  views: boolean,
): unknown {
  const from = new DecodeState(bytes, view, start, end, views, foreign === true);
  const outer = beginHeavyValues(end - start);
  try {
    if (node.wholeMessage !== undefined) return node.wholeMessage.decode(from);
    if (hasText) from.end = from.text.open(bytes, view, start, end);
    const value = decodeWithHead(from, node);
    if (from.pos !== from.end) fail("trailing", `${from.end - from.pos} bytes left over after the value`);
    if (hasText) from.text.close();
    return value;
  } catch (error) {
    // Dense lists can read past the end before they check the bounds.
    throw toCodecError(error, Math.min(Math.max(from.pos, start), end) - start);
  } finally {
    endHeavyValues(outer);
  }
}
