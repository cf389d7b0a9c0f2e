/// <reference lib="esnext.temporal" />

/** A value of each Temporal class. */
export const times: {
  instant: Temporal.Instant;
  zoned: Temporal.ZonedDateTime;
  local: Temporal.PlainDateTime;
  day: Temporal.PlainDate;
  time: Temporal.PlainTime;
  month: Temporal.PlainYearMonth;
  birthday: Temporal.PlainMonthDay;
  length: Temporal.Duration;
} = {
  instant: Temporal.Instant.from("1969-12-31T23:59:58.123456789Z"),
  zoned: Temporal.ZonedDateTime.from("2030-01-31T12:00+01:00[Europe/Berlin]"),
  local: Temporal.PlainDateTime.from("2030-01-31T12:00"),
  day: Temporal.PlainDate.from("2030-01-31[u-ca=hebrew]"),
  time: Temporal.PlainTime.from("12:30"),
  month: Temporal.PlainYearMonth.from("2030-01"),
  birthday: Temporal.PlainMonthDay.from("01-31"),
  length: Temporal.Duration.from("-PT1H30M0.25S"),
};

/** Returns the fields of a schema for {@link times}. */
export function timeFields<T>(fieldOf: (type: typeof Temporal.Instant) => T): Record<string, T> {
  return Object.fromEntries(Object.entries(times).map(([name, value]) => [name, fieldOf(value.constructor as never)]));
}

/** Copies a value with a description in place of each Temporal value, whose state `assert.deepEqual` cannot see. */
export function show(value: unknown): unknown {
  if (typeof value !== "object" || value === null) return value;
  const tag = Object.prototype.toString.call(value).slice(8, -1);
  if (tag.startsWith("Temporal.")) return `${tag} ${JSON.stringify(value)}`;
  if (value instanceof Map || value instanceof Set) return { [tag]: [...value].map(show) };
  if (Array.isArray(value)) return value.map(show);
  return Object.fromEntries(Object.entries(value).map(([name, field]) => [name, show(field)]));
}
