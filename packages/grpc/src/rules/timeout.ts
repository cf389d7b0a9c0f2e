/** Milliseconds of each unit of `grpc-timeout`. */
const unitMs: Readonly<Record<string, number>> = { H: 3_600_000, M: 60_000, S: 1000, m: 1, u: 1e-3, n: 1e-6 };

/** Longest time that can be said: 8 digits of seconds, of which we use two. */
const maxSeconds = 99_000_000;

/**
 * The value of `grpc-timeout` for so many milliseconds, rounded up to two digits. So there are few different ones, and both ends find the
 * whole header block in their memory. The caller keeps the exact time itself. Undefined for Infinity: no deadline.
 */
export function formatTimeout(ms: number): string | undefined {
  if (ms === Number.POSITIVE_INFINITY) return undefined;
  if (ms < 10_000) return `${Math.max(roundUp(ms), 1)}m`;
  return `${Math.min(roundUp(ms / 1000), maxSeconds)}S`;
}

/** The largest time that {@link formatTimeout} rounds up to the same text as `ms`. */
export function roundTimeout(ms: number): number {
  if (ms === Number.POSITIVE_INFINITY) return ms;
  return ms < 10_000 ? Math.max(roundUp(ms), 1) : roundUp(ms / 1000) * 1000;
}

/** Reads `grpc-timeout`, in milliseconds; undefined if it is malformed. */
export function parseTimeout(text: string): number | undefined {
  const [, digits, unit] = /^(\d{1,8})([HMSmun])$/.exec(text) ?? [];
  return unit === undefined ? undefined : Number(digits) * (unitMs[unit] as number);
}

/** Rounds up to two digits. */
function roundUp(value: number): number {
  let step = 1;
  while (value > 99 * step) step *= 10;
  return Math.ceil(value / step) * step;
}
