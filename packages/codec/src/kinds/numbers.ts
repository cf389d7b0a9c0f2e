import { expected, expectedNumber, fail } from "../bytes/fault.ts";
import { type LeafSpec, leaf } from "../engine/leaf.ts";
import { i64List, u64List } from "../lists/list-pairs.ts";
import { fixedList } from "../lists/lists.ts";
import type { DenseList } from "../lists/dense-list.ts";
import type { LeafType } from "../engine/schema.ts";
import type { CodecFor } from "../engine/types.ts";
import { joinZigzag, toDate, toMs, writeZigzag } from "../engine/values.ts";

/** Creates the codec of a fixed-size number type. `method` is the suffix of its `DataView` accessors. */
function fixedSizeNumber(
  kind: LeafType,
  size: 1 | 2 | 4 | 8,
  method: "Uint8" | "Int8" | "Uint16" | "Int16" | "Float32" | "Float64",
): CodecFor<number> {
  const set = `set${method}` as const;
  const get = `get${method}` as const;
  const isFloat = size > 2;
  /** Writes a fixed-size number at `pos`. Returns false if `value` is not a number or does not fit the type. */
  const put = (view: DataView, pos: number, value: unknown): boolean => {
    if (typeof value !== "number") return false;
    view[set](pos, Number.isNaN(value) ? Number.NaN : value, true);
    return isFloat || view[get](pos, true) === value;
  };
  const read = (view: DataView, pos: number): number => view[get](pos, true);
  const bits = 8 * size;
  return leaf(kind, {
    minBytes: size,
    maxBytes: size,
    // Lists of f64 have a faster encoder, which `array` selects.
    ...(size < 8 ? { denseList: fixedList(kind, size, put, read) } : {}),
    ...(size === 4 ? { sent: (value) => (typeof value === "number" ? Math.fround(value) : value) } : {}),
    encode(out, value) {
      const { writer } = out;
      writer.reserve(size);
      if (!put(writer.view, writer.pos, value)) expectedNumber(kind, value);
      writer.pos += size;
    },
    decode: (from) => read(from.view, from.skip(size)),
    genEncode(g, v) {
      if (isFloat) {
        g.line(`if(typeof ${v}!=="number")bad();V.${set}(p,${v},true);`);
        // Overwrite NaN to drop its payload. Selecting the value before a single store would make V8 box each double.
        g.line(`if(${v}!==${v})V.${set}(p,NaN,true);`);
      } else {
        const truncated = method.startsWith("U") ? `(${v}&${2 ** bits - 1})` : `${v}<<${32 - bits}>>${32 - bits}`;
        g.line(`if(${truncated}!==${v})bad();V.${set}(p,${v},true);`);
      }
      g.line(`p+=${size};`);
    },
    genDecode(g) {
      const x = g.bind(`V.${get}(p,true)`);
      g.line(`p+=${size};`);
      return x;
    },
  });
}

const u32Spec: LeafSpec = {
  minBytes: 1,
  maxBytes: 5,
  encode(out, value) {
    if (typeof value !== "number" || value >>> 0 !== value) expectedNumber("u32", value);
    out.varint(value);
  },
  decode(from) {
    const value = from.varint();
    if (value > 0xffffffff) fail("range", "u32 exceeds 2^32 - 1");
    return value;
  },
  genEncode: (g, v) => g.line(`if(${v}>>>0!==${v})bad();${g.writeVarint(v, true)}`),
  genDecode(g) {
    const n = g.readVarint();
    g.line(`if(${n}>4294967295)bad();`);
    return n;
  },
};

const i32Spec: LeafSpec = {
  minBytes: 1,
  maxBytes: 5,
  encode(out, value) {
    if (typeof value !== "number" || (value | 0) !== value) expectedNumber("i32", value);
    out.varint(((value << 1) ^ (value >> 31)) >>> 0);
  },
  decode(from) {
    const zigzag = from.varint();
    if (zigzag > 0xffffffff) fail("range", "i32 exceeds 32 bits");
    return (zigzag >>> 1) ^ -(zigzag & 1);
  },
  genEncode(g, v) {
    const z = g.newName();
    g.line(`if((${v}|0)!==${v})bad();const ${z}=(${v}<<1^${v}>>31)>>>0;${g.writeVarint(z, true)}`);
  },
  genDecode(g) {
    const n = g.readVarint();
    g.line(`if(${n}>4294967295)bad();`);
    return `(${n}>>>1^-(${n}&1))`;
  },
};

const uintSpec: LeafSpec = {
  minBytes: 1,
  maxBytes: 8,
  encode(out, value) {
    if (!Number.isSafeInteger(value) || (value as number) < 0) expectedNumber("uint", value);
    out.varint(value as number);
  },
  decode: (from) => from.varint(),
  genEncode(g, v) {
    g.line(`if(${v}>>>0!==${v}&&(!Number.isSafeInteger(${v})||${v}<0))bad();${g.writeVarint(v, true)}`);
  },
  genDecode: (g) => g.readVarint(),
};

/** Encodes and decodes `int`, a safe integer, as a zigzag varint: 0, -1, 1, -2 … are sent as 0, 1, 2, 3 …. */
const intSpec: LeafSpec = {
  minBytes: 1,
  maxBytes: 9,
  encode(out, value) {
    if (!Number.isSafeInteger(value)) expectedNumber("int", value);
    out.writer.reserve(9);
    out.writer.pos = writeZigzag(out.writer.bytes, out.writer.pos, value as number);
  },
  decode(from) {
    const first = from.byte();
    const rest = first > 127 ? from.varint() : 0;
    return joinZigzag(first, rest);
  },
  genEncode(g, v) {
    g.line(`if((${v}|0)===${v}){const z=(${v}<<1^${v}>>31)>>>0;${g.writeVarint("z")}}`);
    g.line(`else{if(!Number.isSafeInteger(${v}))bad();p=${g.external(writeZigzag)}(B,p,${v});}`);
  },
  genDecode(g) {
    const n = g.newName();
    const long = `const h=U(p);p=P;${n}=${g.external(joinZigzag)}(${n},h);`;
    g.line(`let ${n}=B[p++];if(${n}<128)${n}=${n}>>>1^-(${n}&1);else{${long}}`);
    return n;
  },
};

/** Defines the encoding of a `u64` or `i64` value: a byte with its size, then that many bytes, as in packed lists. */
function bigintSpec(kind: "u64" | "i64", denseList: DenseList): LeafSpec {
  return {
    minBytes: 1,
    maxBytes: 17,
    denseList,
    encode(out, value) {
      if (typeof value !== "bigint") expected(kind, value);
      if (BigInt[kind === "u64" ? "asUintN" : "asIntN"](64, value) !== value) expected(kind, value, "range");
      denseList.write(out.writer, [value], 1);
    },
    decode: (from) => denseList.read(from, 1)[0],
    genEncode(g, v) {
      g.line(`w.pos=p;${g.external(denseList)}.write(w,[${v}],1);p=w.pos;`);
      g.reload();
    },
    genDecode(g) {
      const n = g.newName();
      g.line(`I.pos=p;const ${n}=${g.external(denseList)}.read(I,1)[0];p=I.pos;`);
      return n;
    },
  };
}

const dateSpec: LeafSpec = {
  minBytes: 1,
  maxBytes: 9,
  encode: (out, value) => intSpec.encode(out, toMs(value)),
  decode: (from) => toDate(intSpec.decode(from, 0) as number),
  genEncode(g, v) {
    g.line(`p=${g.external(writeZigzag)}(B,p,${g.external(toMs)}(${v}));`);
  },
  genDecode: (g) => `${g.external(toDate)}(${intSpec.genDecode(g, "")})`,
};

/** An integer from 0 to 255. Takes one byte. */
export const u8: CodecFor<number> = /* @__PURE__ */ fixedSizeNumber("u8", 1, "Uint8");
/** An integer from 0 to 65,535. Takes two bytes. */
export const u16: CodecFor<number> = /* @__PURE__ */ fixedSizeNumber("u16", 2, "Uint16");
/** An integer from 0 to 2^32-1. Takes one to five bytes. */
export const u32: CodecFor<number> = /* @__PURE__ */ leaf("u32", u32Spec);
/** `bigint` from 0 to 2^64-1, one to nine bytes. */
export const u64: CodecFor<bigint> = /* @__PURE__ */ leaf("u64", /* @__PURE__ */ bigintSpec("u64", u64List));
/** An integer from -128 to 127. Takes one byte. */
export const i8: CodecFor<number> = /* @__PURE__ */ fixedSizeNumber("i8", 1, "Int8");
/** An integer from -32,768 to 32,767. Takes two bytes. */
export const i16: CodecFor<number> = /* @__PURE__ */ fixedSizeNumber("i16", 2, "Int16");
/** An integer from -2^31 to 2^31-1. Takes one to five bytes. */
export const i32: CodecFor<number> = /* @__PURE__ */ leaf("i32", i32Spec);
/** `bigint` from -2^63 to 2^63-1, one to nine bytes. */
export const i64: CodecFor<bigint> = /* @__PURE__ */ leaf("i64", /* @__PURE__ */ bigintSpec("i64", i64List));
/** An integer from 0 to 2^53-1, one to eight bytes. */
export const uint: CodecFor<number> = /* @__PURE__ */ leaf("uint", uintSpec);
/** An integer within ±(2^53-1), one to nine bytes. */
export const int: CodecFor<number> = /* @__PURE__ */ leaf("int", intSpec);
/** A number rounded to 32-bit floating point, four bytes. */
export const f32: CodecFor<number> = /* @__PURE__ */ fixedSizeNumber("f32", 4, "Float32");
/** Any number, eight bytes. `-0` and `NaN` keep their value. */
export const f64: CodecFor<number> = /* @__PURE__ */ fixedSizeNumber("f64", 8, "Float64");
/** A `Date` to the millisecond. */
export const date: CodecFor<Date> = /* @__PURE__ */ leaf("date", dateSpec);
