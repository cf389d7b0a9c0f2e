/* Minimal Protobuf encoding for gRPC's own few messages, which are small, rare and need no `.proto` file. */

/** Encodes a length-delimited field: a string, bytes or a message. */
export function delimited(number: number, value: ArrayLike<number>): number[] {
  return [...varint((number << 3) | 2), ...varint(value.length), ...Array.from(value)];
}

/** Encodes an integer as a varint. Negative values take 10 bytes. */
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

/** Decodes the length-delimited fields of a message, up to the first malformed field. */
export function fieldsOf(bytes: Uint8Array): [number: number, value: Uint8Array][] {
  return allFields(bytes).filter((field): field is [number, Uint8Array] => typeof field[1] !== "number");
}

/** Decodes the varint field `number` of a message; 0 if absent. */
export function integerOf(bytes: Uint8Array, number: number): number {
  const found = allFields(bytes).findLast((field) => field[0] === number && typeof field[1] === "number");
  return (found?.[1] as number | undefined) ?? 0;
}

/** Decodes all fields except fixed32 and fixed64, which none of gRPC's own messages use. */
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
