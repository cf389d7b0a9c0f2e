/**
 * Computes −ln u for u = (draw + ½) ÷ 2³², to within 10⁻⁹, with basic arithmetic. Avoids `Math.log`, whose last bits
 * differ between engines, so that two clients could map a key to different endpoints.
 */
export function negativeLog(draw: number): number {
  const value = draw + 0.5;
  // value = m · 2^exponent with m in [0.5, 1): the highest bit of a draw is at 31 − clz32.
  const exponent = draw === 0 ? 0 : 32 - Math.clz32(draw);
  const mantissa = value / 2 ** exponent;
  // ln m = 2 · artanh((m − 1) ÷ (m + 1)), a series that converges fast here.
  const ratio = (mantissa - 1) / (mantissa + 1);
  const square = ratio * ratio;
  let sum = 0;
  for (let odd = 19; odd >= 1; odd -= 2) sum = sum * square + 1 / odd;
  return (32 - exponent) * Math.LN2 - 2 * ratio * sum;
}
