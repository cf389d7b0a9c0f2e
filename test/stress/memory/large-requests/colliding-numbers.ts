/** Numbers whose hashes in V8 have equal lowest 16 bits. */

type Steps = readonly (readonly [shift: bigint, factor: bigint])[];

// biome-ignore format: one line for each hash
const steps: Readonly<Record<32 | 64, Steps>> = {
  32: [[16n, 2057n], [4n, 5n], [12n, 2n ** 15n - 1n]],
  64: [[22n, 65n], [11n, 21n], [31n, 2n ** 18n - 1n]],
};

/** Returns the number of `width` bits that has this hash. Each step of V8's hash is a shift and a factor, and is undone. */
function unhash(hash: bigint, width: 32 | 64): bigint {
  const cut = (value: bigint): bigint => BigInt.asUintN(width, value);
  const unshift = (value: bigint, by: bigint): bigint => (by > width ? value : unshift(value ^ (value >> by), 2n * by));
  const divide = (value: bigint, by: bigint): bigint => (by === 1n ? value : divide(cut(value * by), cut(by * by)));
  return steps[width].reduce(
    (value, [shift, factor], i) => divide(unshift(value, shift) + (i === 2 ? 1n : 0n), factor),
    hash,
  );
}

function collidingBits(count: number, width: 32 | 64): bigint[] {
  return Array.from({ length: count }, (_, i) => unhash(BigInt(i) << 16n, width));
}

export function collidingIntegers(count: number): number[] {
  return collidingBits(count, 32).map((bits) => Number(bits) | 0);
}

/** Returns at most `count` finite numbers. */
export function collidingDoubles(count: number): number[] {
  return [...new Float64Array(BigUint64Array.from(collidingBits(count, 64)).buffer)].filter(Number.isFinite);
}

/** Returns about `count` values of an `i64`. */
export function collidingBigints(count: number): bigint[] {
  return collidingBits(2 * count, 64).filter((bits) => bits < 2n ** 63n);
}
