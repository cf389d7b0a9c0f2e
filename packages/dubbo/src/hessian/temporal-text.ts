/**
 * Converts between the ISO 8601 text of Temporal and that of `java.time`, where they differ. Tested in
 * packages/dubbo/peers/temporal.test.ts.
 */
import type { TemporalValue } from "@pipit/codec";
import type { TemporalType } from "@pipit/codec/internal";

/** Returns the text that Java's class of the same meaning has. */
export function toJavaText(value: TemporalValue): string {
  const text = value.toJSON();
  if (value[Symbol.toStringTag] === "Temporal.PlainMonthDay") return `--${text}`;
  // A `Period` has no seconds, and a `Duration` takes days too.
  if (text === "PT0S") return "P0D";
  // Java gives a sign to each part of a duration: `PT-1H-30M`.
  return text.startsWith("-P") ? text.slice(1).replaceAll(/[\d.]+/g, "-$&") : text;
}

/** Returns Temporal's text for that of `java.time`. Leaves Temporal's own text unchanged. */
export function fromJavaText(type: TemporalType, text: string): string {
  // Temporal has no duration whose parts differ in sign, so such a text stays invalid.
  if (type === "Temporal.Duration") return /^P(?:T?-[\d.]+[A-Z])+$/.test(text) ? `-${text.replaceAll("-", "")}` : text;
  if (type !== "Temporal.ZonedDateTime") return text;
  // Java omits a zone that is only an offset, or gives it a prefix: `GMT+08:00`.
  return text.replace(/Z$/, "Z[UTC]").replace(/([+-]\d\d:\d\d)(?:\[(?:GMT|UTC?)\1\])?$/, "$1[$1]");
}
