const msPerDay = 86_400_000;
/** The start of the year 10000, from which a year has six digits and a sign. */
const endMs = 253_402_300_800_000;

const daysPer400Years = 146_097;
const daysPer4Years = 1461;
/** From March on, the lengths of the months repeat: 31, 30, 31, 30, 31. */
const daysPer5Months = 153;
/** The days from March 1 of the year 0 to 1970. */
const daysBeforeEpoch = 719_468;

const hyphen = 0x2d;
const period = 0x2e;
const zero = 0x30;
const colon = 0x3a;
const letterT = 0x54;
const letterZ = 0x5a;

/** The source text of the built-in method. That of a proxy or a bound function has no name. */
const builtInSource = /^function toISOString\(\) \{\s+\[native code\]/;

/** The built-in `Date.prototype.toISOString`, once it has been seen. */
let builtIn: unknown;

/**
 * Formats the time of a `Date` as `toISOString` does. That method and the `getUTC…` methods call into V8's runtime, which
 * is several times slower.
 *
 * @throws RangeError if `ms` is NaN
 */
export function isoText(ms: number): string {
  const isInRange = ms >= 0 && ms < endMs;
  if (!isInRange || isReplaced()) return new Date(ms).toISOString();
  const days = Math.floor(ms / msPerDay);
  const { year, month, day } = calendarDate(days);
  const msOfDay = (ms - days * msPerDay) | 0;
  const hour = quotient(msOfDay, 3_600_000);
  const minute = quotient(msOfDay, 60_000) % 60;
  const second = quotient(msOfDay, 1000) % 60;
  // A template would join a dozen strings, which `JSON.stringify` must then flatten.
  // biome-ignore format: one line for each part of the text
  return String.fromCharCode(
    digit(year, 1000), digit(year, 100), digit(year, 10), digit(year, 1), hyphen,
    digit(month, 10), digit(month, 1), hyphen,
    digit(day, 10), digit(day, 1), letterT,
    digit(hour, 10), digit(hour, 1), colon,
    digit(minute, 10), digit(minute, 1), colon,
    digit(second, 10), digit(second, 1), period,
    digit(msOfDay, 100), digit(msOfDay, 10), digit(msOfDay, 1), letterZ,
  );
}

/** Converts days since 1970 to a Gregorian date. It counts in years that start in March, so the leap day comes last. */
function calendarDate(days: number): { year: number; month: number; day: number } {
  const quarterDays = 4 * (days + daysBeforeEpoch) + 3;
  const century = quotient(quarterDays, daysPer400Years);
  const dayOfCentury = quotient(quarterDays % daysPer400Years, 4);
  const yearOfCentury = quotient(4 * dayOfCentury + 3, daysPer4Years);
  const dayOfYear = quotient((4 * dayOfCentury + 3) % daysPer4Years, 4);
  const monthsSinceMarch = quotient(5 * dayOfYear + 2, daysPer5Months);
  const day = quotient((5 * dayOfYear + 2) % daysPer5Months, 5) + 1;
  const month = ((monthsSinceMarch + 2) % 12) + 1;
  const year = 100 * century + yearOfCentury + (month < 3 ? 1 : 0);
  return { year, month, day };
}

/** Whether the program has replaced `toISOString`, as some do to write local times. */
function isReplaced(): boolean {
  // oxlint-disable-next-line typescript/unbound-method -- not called
  const { toISOString } = Date.prototype;
  if (toISOString !== builtIn && builtInSource.test(String(toISOString))) builtIn = toISOString;
  return toISOString !== builtIn;
}

/** The character code of the decimal digit of `number` whose place value is `place`. */
function digit(number: number, place: number): number {
  return zero + (quotient(number, place) % 10);
}

/** Divides two integers from 0 to 2³¹ − 1, and rounds down. */
function quotient(dividend: number, divisor: number): number {
  return (dividend / divisor) | 0;
}
