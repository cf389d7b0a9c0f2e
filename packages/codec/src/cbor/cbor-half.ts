/** Half-precision floats (IEEE 754 binary16), used for CBOR's shortest floats and for float16 typed arrays. */

/** Converts the 16 bits of a half-precision float (IEEE 754 binary16) to a number. */
export function fromHalf(bits: number): number {
  const exponent = (bits >> 10) & 31;
  const fraction = bits & 0x3ff;
  let magnitude = (exponent === 0 ? fraction * 2 : (fraction + 0x400) * (1 << exponent)) * 2 ** -25;
  if (exponent === 31) magnitude = fraction === 0 ? Infinity : NaN;
  return bits & 0x8000 ? -magnitude : magnitude;
}

/** Returns a number's half-precision (binary16) bits, or -1 if inexact. `singleBits` has its float32 bits. */
export function toHalf(value: number, singleBits: number): number {
  if (value !== value) return 0x7e00;
  const magnitude = Math.abs(value);
  // Subnormal halves are multiples of 2^-24. Normal halves are float32 with a shorter fraction and a different bias.
  const bits =
    magnitude < 2 ** -14 ? magnitude * 2 ** 24 : Math.min(((singleBits & 0x7fffffff) >> 13) - 0x1c000, 0x7c00);
  return fromHalf(bits) === magnitude ? bits | ((singleBits >>> 16) & 0x8000) : -1;
}
