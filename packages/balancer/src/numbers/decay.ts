/** Resolution of the lookup table for e^−x: the number of entries over which the result halves. */
const stepsPerHalving = 64;

/** e^−x is treated as 0 from this x on, where it is below 10⁻¹⁷. */
const maxExponent = 40;

const stepsPerUnit: number = stepsPerHalving * Math.LOG2E;
const unitsPerStep: number = Math.LN2 / stepsPerHalving;

/** Lookup table of e^−(step × ln 2 ÷ 64), up to `maxExponent`. Filled lazily to keep startup fast. */
const table: Float64Array = new Float64Array(Math.ceil(maxExponent * stepsPerUnit) + 1);

const scratch: Float64Array = new Float64Array(1);

/**
 * Computes e^−x for x ≥ 0 to within 10⁻⁹, from a lookup table and three Taylor terms. Avoids `Math.exp`, whose last
 * bits differ between engines, which would make seeded runs irreproducible.
 */
export function decay(x: number): number {
  scratch[0] = x;
  decayAt(scratch, 0);
  return scratch[0];
}

/** Replaces x at `values[index]` with e^−x. Picks use this form, because V8 may heap-allocate a returned float. */
export function decayAt(values: Float64Array, index: number): void {
  const x = values[index] as number;
  if (x <= 0) {
    values[index] = 1;
  } else if (x < maxExponent) {
    const step = (x * stepsPerUnit) | 0;
    if (table[step] === 0) computeStep(step);
    const rest = x - step * unitsPerStep;
    values[index] = (table[step] as number) * (1 - rest * (1 - rest * (1 / 2 - rest * (1 / 6))));
  } else {
    values[index] = 0;
  }
}

/** Computes one entry of the lookup table for e^−x. Returns nothing, because V8 may heap-allocate a returned float. */
function computeStep(step: number): void {
  const halvings = Math.floor(step / stepsPerHalving);
  table[step] = series((step % stepsPerHalving) * unitsPerStep) / 2 ** halvings;
}

/** e^−x by its Taylor series to the 18th power, exact to the last bits for 0 ≤ x < ln 2. */
function series(x: number): number {
  let sum = 1;
  for (let power = 18; power >= 1; power -= 1) sum = 1 - (x / power) * sum;
  return sum;
}
