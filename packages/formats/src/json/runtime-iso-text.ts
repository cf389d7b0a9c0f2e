// `#iso-text` under the `browser` import condition, where the faster function is not worth its download.

/** Formats the time of a `Date`. @throws RangeError if `ms` is NaN */
export function isoText(ms: number): string {
  // oxlint-disable-next-line no-restricted-globals -- does not read the time
  return new Date(ms).toISOString();
}
