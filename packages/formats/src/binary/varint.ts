/**
 * Protobuf varints: base 128, least significant group first, at most 10 bytes. A 64-bit integer is passed as two 32-bit
 * halves, because JavaScript's bitwise operators are 32-bit.
 */

/** The maximum size of a varint. */
export const maxVarintBytes = 10;

/** Writes an integer from 0 to 2^32-1 as a varint. Returns the end position. */
export function writeVarint32(bytes: Uint8Array, start: number, value: number): number {
  let pos = start;
  let rest = value;
  while (rest > 127) {
    bytes[pos++] = (rest & 127) | 128;
    rest >>>= 7;
  }
  bytes[pos++] = rest;
  return pos;
}

/** Writes a 64-bit integer as a varint. Returns the end position. */
export function writeVarint64(bytes: Uint8Array, start: number, low: number, high: number): number {
  if (high === 0) return writeVarint32(bytes, start, low >>> 0);
  bytes[start] = (low & 127) | 128;
  bytes[start + 1] = ((low >>> 7) & 127) | 128;
  bytes[start + 2] = ((low >>> 14) & 127) | 128;
  bytes[start + 3] = ((low >>> 21) & 127) | 128;
  const middle = (low >>> 28) | ((high & 7) << 4);
  const rest = high >>> 3;
  if (rest === 0) {
    bytes[start + 4] = middle;
    return start + 5;
  }
  bytes[start + 4] = middle | 128;
  return writeVarint32(bytes, start + 5, rest);
}

/** Writes a safe integer as a varint. Negative values take 10 bytes. Returns the end position. */
export function writeInteger(bytes: Uint8Array, start: number, value: number): number {
  return writeVarint64(bytes, start, value | 0, highHalf(value));
}

/** Writes a 64-bit integer as a zigzag varint. Returns the end position. */
export function writeZigzagHalves(bytes: Uint8Array, start: number, low: number, high: number): number {
  const sign = high >> 31;
  return writeVarint64(bytes, start, (low << 1) ^ sign, ((high << 1) | (low >>> 31)) ^ sign);
}

const halves = /* @__PURE__ */ new DataView(/* @__PURE__ */ new ArrayBuffer(8));

/** The upper 32 bits of a safe integer or a 64-bit bigint. */
export function highHalf(value: number | bigint): number {
  if (typeof value === "number") return Math.floor(value / 2 ** 32) | 0;
  halves.setBigInt64(0, value);
  return halves.getInt32(0);
}

/** The lower 32 bits of a safe integer or a 64-bit bigint. */
export function lowHalf(value: number | bigint): number {
  if (typeof value === "number") return value | 0;
  halves.setBigInt64(0, value);
  return halves.getInt32(4);
}

/** Wraps `join`, which combines the 32-bit halves of a 64-bit integer, so that zigzag encoding is undone first. */
export function withUnzigzag<T>(join: (low: number, high: number) => T): (low: number, high: number) => T {
  return (low, high) => {
    const sign = -(low & 1);
    return join(((low >>> 1) | (high << 31)) ^ sign, (high >>> 1) ^ sign);
  };
}

/** Joins two 32-bit halves into a bigint. */
export function toBigint(low: number, high: number, isSigned: boolean): bigint {
  halves.setInt32(0, high);
  halves.setInt32(4, low);
  return isSigned ? halves.getBigInt64(0) : halves.getBigUint64(0);
}

/** Joins two 32-bit halves into a number, which is exact only if it is a safe integer. */
export function toNumber(low: number, high: number, isSigned: boolean): number {
  return (isSigned ? high : high >>> 0) * 2 ** 32 + (low >>> 0);
}
