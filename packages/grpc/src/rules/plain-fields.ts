/*
 * Protobuf by hand, for the few messages that gRPC itself has: they are small and seldom, and known before any `.proto`.
 */

/** A field with text, bytes or a message. */
export function delimited(number: number, value: ArrayLike<number>): number[] {
  return [...varint((number << 3) | 2), ...varint(value.length), ...Array.from(value)];
}

/** A whole number. Negative ones take 10 bytes. */
export function varint(value: number): number[] {
  const bytes: number[] = [];
  if (value < 0) {
    let bits = BigInt.asUintN(64, BigInt(value));
    for (; bits > 0x7fn; bits >>= 7n) bytes.push(Number(bits & 0x7fn) | 0x80);
    return [...bytes, Number(bits)];
  }
  let rest = value;
  for (; rest > 0x7f; rest >>>= 7) bytes.push((rest & 0x7f) | 0x80);
  bytes.push(rest);
  return bytes;
}

/** The fields of a message that are texts, bytes or messages, up to the first that is malformed. */
export function fieldsOf(bytes: Uint8Array): [number: number, value: Uint8Array][] {
  return allFields(bytes).filter((field): field is [number, Uint8Array] => typeof field[1] !== "number");
}

/** The integer in a field; 0 if it is not there. */
export function integerOf(bytes: Uint8Array, number: number): number {
  const found = allFields(bytes).findLast((field) => field[0] === number && typeof field[1] === "number");
  return (found?.[1] as number | undefined) ?? 0;
}

/** Numbers of 4 and 8 bytes are left out: none of these messages has some. */
function allFields(bytes: Uint8Array): [number: number, value: Uint8Array | number][] {
  const fields: [number, Uint8Array | number][] = [];
  let pos = 0;
  const read = (): number => {
    let value = 0;
    for (let scale = 1; scale <= 2 ** 63; scale *= 128) {
      const byte = bytes[pos++] ?? 0;
      value += (byte & 0x7f) * scale;
      if (byte < 0x80) break;
    }
    return value;
  };
  while (pos < bytes.length) {
    const tag = read();
    const wire = tag % 8;
    const number = Math.floor(tag / 8);
    if (wire === 0) fields.push([number, read()]);
    else if (wire === 1) pos += 8;
    else if (wire === 5) pos += 4;
    else if (wire === 2) {
      const length = read();
      if (length > bytes.length - pos) break;
      fields.push([number, bytes.subarray(pos, pos + length)]);
      pos += length;
    } else break;
  }
  return fields;
}
