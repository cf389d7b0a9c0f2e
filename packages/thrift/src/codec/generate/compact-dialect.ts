import { lengthPrefixedWriters, varintReader, writeZigzagHalves } from "@pipit/formats/internal";
import { writeZigzag } from "@pipit/codec/internal";
import { compactFalse, compactTrue, toCompact, WireType } from "../../protocol/wire-type.ts";
import type { Dialect } from "./dialect.ts";

// In generated decoders, the variable `t` is 16 * field id + field type.
/** The code templates from which JavaScript encoders and decoders for Thrift's compact protocol are generated. */
export const compactDialect: Dialect = {
  name: "compact",
  encoderFunctions: (source) => `${lengthPrefixedWriters(source)}
function F(p,l,i,t){const s=i-l;if(s>0&&s<16){B[p++]=s<<4|t;return p;}B[p++]=t;return U(p,(i<<1^i>>31)>>>0);}`,
  writeField: (id, type, last) => fieldHeader(id, toCompact(type), last),
  writeBoolField: (id, v, last) =>
    `if(${v}){${fieldHeader(id, compactTrue, last)}}else{${fieldHeader(id, compactFalse, last)}}`,
  writeBool: (v) => `B[p++]=${v}?${compactTrue}:${compactFalse};`,
  writeInteger: (wire, v) => (wire === "i8" ? `B[p++]=${v};` : `p=U(p,(${v}<<1^${v}>>31)>>>0);`),
  writeLong: (source, v) =>
    `if((${v}|0)===${v})p=U(p,(${v}<<1^${v}>>31)>>>0);else p=${source.external(writeZigzag)}(B,p,${v});`,
  putHalves: (bytes, _view, start, low, high) => writeZigzagHalves(bytes, start, low, high),
  writeDouble: (v) => `V.setFloat64(p,${v},true);p+=8;`,
  writeListHeader(type, count) {
    const head = toCompact(type);
    return `if(${count}<15)B[p++]=${count}<<4|${head};else{B[p++]=${0xf0 | head};p=U(p,${count});}`;
  },
  writeMapHeader: (key, value, count) =>
    `p=U(p,${count});if(${count}>0)B[p++]=${(toCompact(key) << 4) | toCompact(value)};`,

  decoderFunctions: `${varintReader}
function S(p){const n=U(p);return(n>>>1^-(n&1))<<16>>16;}
function N(p){const n=U(p);if(H!==0||n>2147483647)bad();return n;}`,
  keysOf(id, type) {
    if (type === WireType.bool) return [(id << 4) | compactTrue, (id << 4) | compactFalse];
    return [(id << 4) | toCompact(type)];
  },
  // Type 0 ends a struct whatever the upper bits are. If they are set, fall back to the interpreter.
  nextField: "h=B[p++];if(h===0)break fields;if((h&15)===0)bad();if(h>15)t=(t&-16)+h;else{t=S(p)<<4|h;p=P;}",
  skipField: (x) => `if((t&15)>2)p=${x}(B,p,E,t&15);`,
  boolField: "(t&15)===1",
  readBool: "B[p++]===1",
  readInteger(wire, x) {
    if (wire === "i8") return `const ${x}=B[p++]<<24>>24;`;
    const cut = wire === "i16" ? `${x}=${x}<<16>>16;` : "";
    return `let ${x}=B[p++];if(${x}>127){${x}=U(p-1);p=P;}${x}=${x}>>>1^-(${x}&1);${cut}`;
  },
  readLong(x, join, isNumber) {
    if (!isNumber) return `let ${x}=U(p);p=P;${x}=${join}(${x},H);`;
    const unzigzag = `${x}=${x}>>>1^-(${x}&1);`;
    return `let ${x}=B[p++];if(${x}>127){${x}=U(p-1);p=P;
if(H!==0)${x}=${join}(${x},H);else{${unzigzag}}}else{${unzigzag}}`;
  },
  readDouble: (x) => `const ${x}=V.getFloat64(p,true);p+=8;`,
  readLength: (n) => `let ${n}=B[p++];if(${n}>127){${n}=N(p-1);p=P;}`,
  readListHeader: (type, n) =>
    `let ${n}=B[p++];const ${n}t=${n}&15;${n}>>=4;if(${n}===15){${n}=N(p);p=P;}
if(${isOther(type, `${n}t`)}&&${n}!==0)bad();`,
  readMapHeader: (key, value, n) =>
    `const ${n}=N(p);p=P;if(${n}!==0){const ${n}t=B[p++];
if(${isOther(key, `${n}t>>4`)}||${isOther(value, `(${n}t&15)`)})bad();}`,
};

function fieldHeader(id: number, type: number, last: number | undefined): string {
  if (last === undefined) return `p=F(p,l,${id},${type});`;
  const step = id - last;
  return step > 0 && step < 16 ? `B[p++]=${(step << 4) | type};` : `p=F(p,${last},${id},${type});`;
}

/** Returns the source of a test that a container's element type is not `type`. Booleans may use either type id. */
function isOther(type: WireType, actual: string): string {
  if (type === WireType.bool) return `(${actual}!==${compactTrue}&&${actual}!==${compactFalse})`;
  return `${actual}!==${toCompact(type)}`;
}
