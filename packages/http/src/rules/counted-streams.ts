/* Pipit's extension of Connect's request streams: docs/spec/http-extensions.md, "Counted request streams". */
import { EnvelopeFlag, toEnvelope } from "./envelope.ts";

/** The media type of a request stream whose last envelope holds the number of its items. */
export function countedMediaType(codec: "json" | "proto"): string {
  return `application/vnd.pipit.counted+${codec}`;
}

/** Replaces the method's name in the path of a probe, so that a server without the extension runs no handler. */
export const probeSegment = "/pipit-probe";

/** The last envelope of a counted stream. */
export function countEnvelope(count: number): Uint8Array {
  return toEnvelope(EnvelopeFlag.endStream, new TextEncoder().encode(String(count)));
}

/** Whether the content of a last envelope is `count`. */
export function holdsCount(content: Uint8Array, count: number): boolean {
  const expected = String(count);
  return content.length === expected.length && new TextDecoder().decode(content) === expected;
}
