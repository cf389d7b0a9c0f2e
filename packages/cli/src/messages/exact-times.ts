/** Lets `pipit call` print every digit of a `google.protobuf.Timestamp`, which a `Date` would cut to milliseconds. */
import type { Schema } from "@pipit/codec";

/** The type that replaces `date` in an inferred reply. No field of a `.proto` has these names. */
export const exactTime: Schema = {
  type: "struct",
  fields: [
    { name: "$seconds", of: "i64", aliases: ["seconds"] },
    { name: "$nanos", of: "i32", aliases: ["nanos"] },
  ],
};

/** Formats a value of {@link exactTime} as RFC 3339, with 3, 6 or 9 decimal places. Undefined for any other value. */
export function exactTimeText(value: unknown): string | undefined {
  const { $seconds: seconds, $nanos: nanos } = Object(value) as Readonly<Record<string, unknown>>;
  // A map may have these keys, but all of its values have one type.
  if (typeof seconds !== "bigint" || typeof nanos !== "number") return undefined;
  const ms = Math.floor(nanos / 1e6);
  const furtherDigits = String(nanos - ms * 1e6).padStart(6, "0");
  // oxlint-disable-next-line no-restricted-globals -- formats a date, and does not read the clock
  const text = new Date(Number(seconds) * 1000 + ms).toISOString();
  return text.replace("Z", `${furtherDigits.replace(/(?:000)+$/, "")}Z`);
}
