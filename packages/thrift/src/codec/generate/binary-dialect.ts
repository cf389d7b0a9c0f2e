import { writeTextBytes } from "@pipit/formats/internal";
import { WireType } from "../../protocol/wire-type.ts";
import type { Dialect } from "./dialect.ts";

/**
 * Templates that generate JavaScript codecs for Thrift's binary protocol. In generated decoders, the variable `t` has
 * the field type in its upper 16 bits and the field id in the lower 16.
 */
export const binaryDialect: Dialect = {
  name: "binary",
  encoderFunctions: (source) => `function Z(p,s,r){
const n=s.length;
if(p+n*3+4+r>L)G(p,n*3+4+r);
const m=${source.external(writeTextBytes)}(B,p+4,s);V.setInt32(p,m);return p+4+m;
}
function Y(p,b,r){const n=b.length;if(p+n+4+r>L)G(p,n+4+r);V.setInt32(p,n);B.set(b,p+4);return p+4+n;}`,
  writeField: (id, type) => `B[p++]=${type};B[p++]=${(id >> 8) & 255};B[p++]=${id & 255};`,
  writeBoolField: (id, v) => `${binaryDialect.writeField(id, WireType.bool, 0)}B[p++]=${v}?1:0;`,
  writeBool: (v) => `B[p++]=${v}?1:0;`,
  writeInteger(wire, v) {
    if (wire === "i8") return `B[p++]=${v};`;
    return wire === "i16" ? `V.setInt16(p,${v});p+=2;` : `V.setInt32(p,${v});p+=4;`;
  },
  writeLong: (_source, v) => `V.setInt32(p,Math.floor(${v}/4294967296));V.setInt32(p+4,${v});p+=8;`,
  putHalves(_bytes, view, start, low, high) {
    view.setInt32(start, high);
    view.setInt32(start + 4, low);
    return start + 8;
  },
  writeDouble: (v) => `V.setFloat64(p,${v});p+=8;`,
  writeListHeader: (type, count) => `B[p++]=${type};V.setInt32(p,${count});p+=4;`,
  writeMapHeader: (key, value, count) => `B[p++]=${key};B[p++]=${value};V.setInt32(p,${count});p+=4;`,

  decoderFunctions: "",
  keysOf: (id, type) => [(type << 16) | (id & 0xffff)],
  nextField: "t=B[p++];if(t===0)break fields;t=t<<16|B[p]<<8|B[p+1];p+=2;",
  skipField: (x) => `p=${x}(B,p,E,t>>16);`,
  boolField: undefined,
  readBool: "B[p++]!==0",
  readInteger(wire, x) {
    if (wire === "i8") return `const ${x}=B[p++]<<24>>24;`;
    return wire === "i16" ? `const ${x}=V.getInt16(p);p+=2;` : `const ${x}=V.getInt32(p);p+=4;`;
  },
  readLong(x, join, isNumber) {
    const halves = `V.getInt32(p+4),V.getInt32(p)`;
    if (!isNumber) return `const ${x}=${join}(${halves});p+=8;`;
    return `let ${x}=V.getInt32(p+4);if(V.getInt32(p)!==${x}>>31)${x}=${join}(${halves});p+=8;`;
  },
  readDouble: (x) => `const ${x}=V.getFloat64(p);p+=8;`,
  readLength: (n) => `const ${n}=V.getInt32(p);p+=4;`,
  readListHeader: (type, n) => `const ${n}=V.getInt32(p+1);if(B[p]!==${type}&&${n}!==0)bad();p+=5;`,
  readMapHeader: (key, value, n) =>
    `const ${n}=V.getInt32(p+2);if((B[p]!==${key}||B[p+1]!==${value})&&${n}!==0)bad();p+=6;`,
};
