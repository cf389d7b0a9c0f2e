/** The median: the middle sample, or the mean of the middle two. NaN if there are no samples. */
export function median(samples: readonly number[]): number {
  const sorted = [...samples].sort((a, b) => a - b);
  const middle = sorted.length >> 1;
  const upper = sorted[middle] ?? Number.NaN;
  return sorted.length % 2 === 1 ? upper : ((sorted[middle - 1] ?? Number.NaN) + upper) / 2;
}

/** The sample at this quantile (0 … 1), by nearest rank. NaN if there are no samples. */
export function percentile(samples: readonly number[], quantile: number): number {
  const sorted = [...samples].sort((a, b) => a - b);
  return sorted[Math.max(0, Math.ceil(sorted.length * quantile) - 1)] ?? Number.NaN;
}

/** The lowest and the highest value of a ratio. */
export type Spread = readonly [low: number, high: number];

/** The spread of the ratios of samples that were taken in pairs, to two decimals. */
export function ratioSpread(numerators: readonly number[], denominators: readonly number[]): Spread {
  const ratios = numerators.map((sample, i) => Number((sample / (denominators[i] as number)).toFixed(2)));
  return [Math.min(...ratios), Math.max(...ratios)];
}
