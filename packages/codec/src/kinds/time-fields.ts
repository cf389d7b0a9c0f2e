/**
 * Converts dates and Temporal values to the fields of Protobuf's `Timestamp` and `Duration`. Tested in
 * test/integration/validation/temporal-idl.test.ts.
 */
import { classNameOf } from "../bytes/codec-error.ts";
import { expected, fail } from "../bytes/fault.ts";
import { isInstance, parseInt64, toMs } from "../engine/values.ts";

/** The fields that `google.protobuf.Timestamp` and `google.protobuf.Duration` both have. */
export interface TimeFields {
  readonly seconds: number;
  readonly nanos: number;
}

/** The full name of the message that also takes a `Temporal.Duration`. */
export const durationName = "google.protobuf.Duration";

const nanosPerSecond = 1_000_000_000n;

/** The first and last millisecond that `google.protobuf.Timestamp` allows: the years 1 to 9999. */
const firstMs = -62_135_596_800_000;
const lastMs = 253_402_300_799_999;

/** Returns `ms`, a time since 1970. Throws if a `google.protobuf.Timestamp` cannot represent it. */
export function checkTimestamp(ms: number): number {
  return ms >= firstMs && ms <= lastMs ? ms : fail("range", "expected a date in the years 1 to 9999");
}

/** The longest `google.protobuf.Duration` in milliseconds: 10,000 years. */
const longestMs = 315_576_000_000_000;

/** Returns `ms`. Throws if a `google.protobuf.Duration` cannot represent it. */
export function checkDuration(ms: number): number {
  return Math.abs(ms) <= longestMs ? ms : fail("range", "expected a duration of 10,000 years at most");
}

/**
 * Converts a `Date`, a `Temporal.Instant`, or an object with `seconds` as a decimal string, to the fields of a
 * `google.protobuf.Timestamp`. Throws for a `Temporal.Duration`, and returns any other value unchanged.
 */
export function toTimestamp(value: unknown): unknown {
  const given = value as Readonly<Record<string | symbol, unknown>> | null;
  const seconds = given?.["seconds"];
  if (typeof seconds === "string")
    return { ...given, seconds: parseInt64(seconds) ?? seconds, nanos: given?.["nanos"] };
  if (seconds !== undefined) return isDuration(value) ? expected("a point in time", value) : value;
  if (isInstance(value, Date)) return timestampOf(BigInt(toMs(value)) * 1_000_000n);
  return classNameOf(value) === "Temporal.Instant" ? timestampOf(given?.["epochNanoseconds"] as bigint) : value;
}

/** Splits nanoseconds since 1970. Also before 1970, `nanos` counts forward from `seconds`. */
function timestampOf(epochNanos: bigint): TimeFields {
  const nanos = ((epochNanos % nanosPerSecond) + nanosPerSecond) % nanosPerSecond;
  const seconds = Number((epochNanos - nanos) / nanosPerSecond);
  checkTimestamp(seconds * 1000);
  return { seconds, nanos: Number(nanos) };
}

/** The units of a `Temporal.Duration` that have a fixed length, each with its nanoseconds. */
const timeUnits = { hours: 3600e9, minutes: 60e9, seconds: 1e9, milliseconds: 1e6, microseconds: 1e3, nanoseconds: 1 };

type Duration = Readonly<Record<string, number>>;

function isDuration(value: unknown): value is Duration {
  return (value as Readonly<Record<symbol, unknown>> | undefined)?.[Symbol.toStringTag] === "Temporal.Duration";
}

/**
 * Converts a `Temporal.Duration` to the fields of a `google.protobuf.Duration`, which both have its sign. Returns any
 * other value unchanged.
 */
export function toDuration(value: unknown): unknown {
  if (!isDuration(value)) return value;
  if (value["years"] || value["months"] || value["weeks"] || value["days"])
    fail("range", "expected a duration without years, months, weeks or days, whose length varies. Use hours");
  let total = 0n;
  for (const [unit, nanos] of Object.entries(timeUnits)) total += BigInt(value[unit] as number) * BigInt(nanos);
  const seconds = Number(total / nanosPerSecond);
  checkDuration(seconds * 1000);
  return { seconds, nanos: Number(total % nanosPerSecond) };
}
