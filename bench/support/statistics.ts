/** The median: the middle sample, or the mean of the middle two. NaN if there are no samples. */
export function median(samples: readonly number[]): number {
  const sorted = [...samples].sort((a, b) => a - b);
  const middle = sorted.length >> 1;
  const upper = sorted[middle] ?? Number.NaN;
  return sorted.length % 2 === 1 ? upper : ((sorted[middle - 1] ?? Number.NaN) + upper) / 2;
}

/** The arithmetic mean. */
export function mean(samples: readonly number[]): number {
  return samples.reduce((sum, sample) => sum + sample, 0) / samples.length;
}

/** A ratio with its 95 % confidence interval. */
export interface Ratio {
  readonly value: number;
  readonly low: number;
  readonly high: number;
}

/** The geometric mean of the ratios of paired samples, and its interval by Student's t. Needs two pairs or more. */
export function ratioOf(numerators: readonly number[], denominators: readonly number[]): Ratio {
  const logs = numerators.map((sample, i) => Math.log(sample / (denominators[i] as number)));
  const middle = mean(logs);
  const degrees = logs.length - 1;
  // From five degrees of freedom on, the series is within 0.01 of the distribution's quantile.
  const t = [Number.NaN, 12.71, 4.3, 3.18, 2.78][degrees] ?? 1.96 + 2.4 / degrees + 3.2 / degrees ** 2;
  const margin = t * Math.sqrt(mean(logs.map((log) => (log - middle) ** 2)) / degrees);
  return { value: Math.exp(middle), low: Math.exp(middle - margin), high: Math.exp(middle + margin) };
}

/** Whether the interval includes 1, so that the measurement cannot separate the two sides. */
export function isTie({ low, high }: Ratio): boolean {
  return low <= 1 && high >= 1;
}

/** Formats a ratio, as in `0.56 (0.52 to 0.60)` or `tie, 0.98 (0.94 to 1.02)`. */
export function describeRatio(ratio: Ratio, decimals: number): string {
  const [value, low, high] = [ratio.value, ratio.low, ratio.high].map((each) => each.toFixed(decimals));
  return `${isTie(ratio) ? "tie, " : ""}${value} (${low} to ${high})`;
}
