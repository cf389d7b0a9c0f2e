/** Source text shared by the generated Protobuf and Thrift codecs. */
import { readLatin1, readUtf8, type Source, viewOf } from "@pipit/codec/internal";
import { readTiny, writeTextAt } from "./text.ts";

/**
 * The source of `U(p)`, which reads a varint. It returns the lower 32 bits, and sets `H` (upper bits) and `P` (end).
 */
export const varintReader: string = `function U(p){
let c=B[p++],n=c&127;
if(c>127){c=B[p++];n|=(c&127)<<7;
if(c>127){c=B[p++];n|=(c&127)<<14;
if(c>127){c=B[p++];n|=(c&127)<<21;
if(c>127){c=B[p++];n|=c<<28;let h=(c&127)>>4;
for(let k=3;c>127;k+=7){if(k>31)bad();c=B[p++];h|=(c&127)<<k;}
P=p;H=h;return n>>>0;}}}}
P=p;H=0;return n;
}`;

/** Longer strings are decoded natively, which is faster than scanning them for non-ASCII bytes in JavaScript. */
const maxScannedBytes = 512;

/**
 * Generates the JavaScript function with which a compiled decoder reads a UTF-8 string. That function caches a decoded
 * chunk of the input in the variables `sb` and `k`, which the decoder must set to 0 before each message.
 */
export function textReader(source: Source): string {
  const [view, text, tiny, latin1] = [viewOf, readUtf8, readTiny, readLatin1].map((one) => source.external(one));
  return `var s="",sa=0,sb=0,k=0;
function T(p,n){
if(n<4||n<9&&!k){k=1;return ${tiny}(B,p,n);}
if(n>${maxScannedBytes})return ${text}(B,p,p+n);
const v=V||(V=${view}(B)),z=p+n;let a=v.getInt32(z-4);
for(let i=p;i<z-4;i+=4)a|=v.getInt32(i);
if((a&0x80808080)!==0)return ${text}(B,p,z);
if(z>sb||p<sa){
if(n>256)return ${latin1}(B,p,z);
sa=p;sb=Math.min(p+1024,E);s=${latin1}(B,p,sb);
}
return String.prototype.substring.call(s,p-sa,z-sa);
}`;
}

/**
 * The source of `U(p,n)`, which writes a varint, and of `Z(p,s,r)` and `Y(p,b,r)`, which write a string and a byte
 * string with a varint length, and reserve `r` more bytes.
 */
export function lengthPrefixedWriters(source: Source): string {
  return `function U(p,n){while(n>127){B[p++]=n&127|128;n>>>=7;}B[p++]=n;return p;}
function Z(p,s,r){const n=s.length*3+r;if(p+n>L)G(p,n);return ${source.external(writeTextAt)}(B,p,s);}
function Y(p,b,r){const n=b.length;if(p+n+r>L)G(p,n+r);p=U(p,n);B.set(b,p);return p+n;}`;
}
