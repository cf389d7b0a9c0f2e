/** Values counted in bins of equal width. */
export interface Histogram {
  readonly from: number;
  readonly to: number;
  /** The last bin includes `to`. */
  readonly counts: readonly number[];
}

/** Enough bins to show the shape of 500 values, and few enough for a phone. */
const maxBins = 24;

/** With more steps than this in the range of the values, a step more or less in a bin is not visible. */
const maxSteps = 20 * maxBins;

/** With fewer values, the middle ones say too little about the spread. */
const minValuesForOutliers = 20;

/** How far an outlier is from the middle 80 % of the values, in widths of that range. For a normal distribution, it is 9 σ from the mean. */
const outlierDistance = 3;

/** Separates values so far from the others that a histogram of all would be a single bar, such as one with a slipped decimal point. */
export function separateOutliers(values: readonly number[]): { kept: readonly number[]; outliers: readonly number[] } {
  const sorted = new Float64Array(values).sort();
  const tail = Math.floor(values.length / 10);
  const [low = 0, high = 0] = [sorted.at(tail), sorted.at(-1 - tail)];
  if (values.length < minValuesForOutliers || low === high) return { kept: values, outliers: [] };
  const margin = outlierDistance * (high - low);
  const isOutlier = (value: number): boolean => value < low - margin || value > high + margin;
  const outliers = values.filter(isOutlier);
  return { kept: outliers.length === 0 ? values : values.filter((value) => !isOutlier(value)), outliers };
}

/** A histogram with about √n bins. For a coarse gauge, each bin spans the same whole number of its steps, which avoids false gaps and peaks. */
export function histogram(values: readonly number[]): Histogram {
  if (values.length === 0) return { from: 0, to: 0, counts: [] };
  // Not `Math.min(...values)`: a file may have more values than a call may have arguments.
  let from = Number.POSITIVE_INFINITY;
  let to = Number.NEGATIVE_INFINITY;
  for (const value of values) {
    from = Math.min(from, value);
    to = Math.max(to, value);
  }
  if (from === to) return { from, to, counts: [values.length] };
  let bins = Math.max(1, Math.min(maxBins, Math.ceil(Math.sqrt(values.length))));
  const step = resolutionOf(values, to - from);
  if (step !== undefined) {
    const levels = Math.round((to - from) / step) + 1;
    const levelsPerBin = Math.ceil(levels / bins);
    bins = Math.ceil(levels / levelsPerBin);
    from -= step / 2;
    to = from + bins * levelsPerBin * step;
  }
  const counts = new Array<number>(bins).fill(0);
  for (const value of values) {
    const bin = Math.min(bins - 1, Math.floor(((value - from) / (to - from)) * bins));
    counts[bin] = (counts[bin] ?? 0) + 1;
  }
  return { from, to, counts };
}

/** The largest step of which all differences between the values are multiples; undefined if it is too fine to matter. */
function resolutionOf(values: readonly number[], range: number): number | undefined {
  const [origin = 0] = values;
  for (let steps = 1; steps <= maxSteps; steps++) {
    const step = range / steps;
    if (values.every((value) => isWhole((value - origin) / step))) return step;
  }
  return undefined;
}

function isWhole(number: number): boolean {
  return Math.abs(number - Math.round(number)) < 1e-3;
}
