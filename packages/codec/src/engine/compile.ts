/** Assembles a schema's generated statements into one program and compiles it. generator.ts lists the variables. */
import { Generator } from "./generator.ts";
import type { Node } from "./node.ts";
import { nodesOf, type Plan } from "./plan.ts";
import { maxMembersPerFunction } from "../support/function-size.ts";
import { viewOf } from "../bytes/reader.ts";
import { programOf } from "../support/source.ts";
import { minFreeValues, freeValuesPerByte } from "./state.ts";
import { writeText } from "../bytes/text.ts";
import { readLatin1 } from "../bytes/text-encodings.ts";
import { TextReader } from "../bytes/text-reader.ts";
import type { Writer } from "../bytes/writer.ts";

/** A compiled codec. On any error, both functions throw a dummy value, and the interpreter then reports the error. */
export interface Compiled {
  /** Encodes a message at `writer.pos`, which advances only on success. */
  encode(writer: Writer, value: unknown): void;
  /** Reads the message that fills `bytes[start..end]`. Creates a `DataView` only if needed and `view` is undefined. */
  decode(bytes: Uint8Array, view: DataView | undefined, start: number, end: number, views: boolean): unknown;
}

/** Generated source text, and the values that it refers to. */
export interface Program {
  readonly source: string;
  readonly externals: readonly unknown[];
}

/** A function built from generated source. `externals` are the runtime values that the source refers to. */
export type Factory = (externals: readonly unknown[]) => Compiled;

/** Generates the source of a schema's encoder and decoder, as a function body that returns a {@link Compiled}. */
export function generate({ node, hasText }: Plan, { isSaved = false }: { readonly isSaved?: boolean } = {}): Program {
  const externals = new Map<unknown, string>();
  const encoder = new Generator(node, true, externals, isSaved);
  const writeStatements = encoder.capture(() => {
    encoder.reserved = encoder.maxBytes(node) + Math.ceil(node.headBits / 8);
    encoder.reserve(0);
    encoder.encodeWithHead(node, "v");
  });
  const decoder = new Generator(node, false, externals, isSaved);
  const readStatements = decoder.capture(() => decoder.line(`const v=${decoder.decodeWithHead(node)};`));
  const encode = encoderSource(encoder, writeStatements, hasText);
  const decode = decoderSource(decoder, readStatements, hasText);
  return { source: programOf(encoder, encode + decode), externals: [...externals.keys()] };
}

// Generated code declares shared variables with `var`: V8 checks a captured `let` for initialization on each use.

/**
 * Returns the JavaScript source of a schema's encoder. For speed, that encoder assumes that strings are Latin-1, and
 * encodes the message again if the assumption was wrong.
 */
function encoderSource(g: Generator, body: string, hasText: boolean): string {
  // `write` returns the end position, or -1 if a string assumed to be Latin-1 (narrow) is not. `pass` then calls `f`,
  // which writes the message again (`again`) or bails out.
  // `S` is allocated per message: storing the text in an older object would cost a write barrier per string.
  // `M` has one mode per string in the schema, so that most strings are not scanned for wide characters (above U+00FF):
  // - 0: assume that the string is narrow
  // - 1: check only the first character, which is wide in most wide strings
  // - 2: check all characters, in this pass only. `again` sets this mode for all strings
  // - 4: check all characters, because a wide string had a narrow first character
  // Checking can double the time. So all modes return to 0 once the narrow messages since the last wide one are 64
  // times its size, which makes the cost of another second pass small. `due` counts down to that.
  const forgets = hasText && !g.isSaved;
  const end = hasText ? `${g.external(writeText)}(w,p,t,X,Z)` : "p";
  const forget = "if(p>0){if(X)due=64*(p-start);else if(due>0&&(due-=p-start)<=0)M.fill(0);}";
  return `var w,B,V,L,X,Z,busy=0${forgets ? ",due=0" : ""};
const M=new Uint8Array(${g.stringCount});
function G(p,n){w.pos=p;w.reserve(n);B=w.bytes;V=w.view;L=B.length;}
function F(t){(Z||=[]).push(t);return"";}
${g.functions.join("\n")}
function write(v,p,t){
${forgets ? "const start=p;" : ""}${g.functions.length > 0 ? 'const d=0,S={t:""};' : "let X;"}\
${body}${forgets ? `p=${end};${forget}return p` : `return ${end}`};
}
function encode(writer,v){
if(busy)bad();
busy=1;
w=writer;
let p=w.pos;
try{p=pass(v,p,again);}
finally{w.pos=p;busy=0;X=Z=undefined;if(${hasText ? "w.bytes.length" : "L"}>65536)w=B=V=0;}
}
function pass(v,p,f){
if(B!==w.bytes||!B.length){B=w.bytes;V=w.view;L=B.length;}
const q=write(v,p,"");
return q<0?f(v,p):q;
}
function again(v,p){
for(const i in M)M[i]|=2;
X=Z=undefined;
const q=pass(v,p,bad);
for(const i in M)M[i]&=5;
return q;
}
`;
}

/** Returns the generated decoder's statements that locate the string contents, which are stored at a message's end. */
function openTextSource(g: Generator): string {
  // Short Latin-1 text is handled inline, and the rest by a `TextReader`. `stringReaderSource` lists the variables.
  return `let last=B[E-1],size=1;
if(last>127){const more=B[E-2];last=more>0&&more<128?last&127|more<<7:1;size=2;}
if((last&1)===0&&E-size>=p){te=E-size;t=E=te-(last>>1);wide=false;if(t<p)bad();}
else{wide=true;E=W.open(B,V||${g.external(viewOf)}(B),p,E);t=W.start;te=W.end;}
sb=0;
`;
}

/** Returns the source of the function with which a generated decoder reads the message's next string. */
function stringReaderSource(g: Generator): string {
  // To save native calls, `S` decodes Latin-1 text in 4 KiB chunks and slices them. `t` to `te` is the unread Latin-1
  // text, `s` is the chunk for bytes `sa` to `sb`, `W` reads other text, and `wide` is whether `W` is in use.
  const latin1 = g.external(readLatin1);
  return `var t=0,te=0,s="",sa=0,sb=0,wide=false;
const W=new ${g.external(TextReader)}();
function S(n){
if(n>2147483647)bad();
if(n&1){if(!wide)bad();return W.take(n>>>1,true);}
const a=t,b=a+(n>>>1);
if(b>te)bad();
t=b;
if(b>sb){
if(b===te||n>=2048)return ${latin1}(B,a,b);
sa=a;sb=Math.min(a+4096,te);s=${latin1}(B,a,sb);
}
return ${g.stringCall("s", "substring", "a-sa,b-sa")};
}
`;
}

/** The source of the decoder, with its helpers and state in their own closure. */
function decoderSource(g: Generator, body: string, hasText: boolean): string {
  const code = g.functions.join("\n") + body;
  const needsView = /\bV\b|\bI\./.test(code);
  return `const decode=(()=>{
var B,V,E=0,P=0,Q=0,R=0,views=false;
const I={bytes:null,view:null,pos:0,end:0};
function U(p){
let v=0;
for(let m=1;m<=2**49;m*=128){
const b=B[p++];
if(b===undefined)bad();
v+=(b&127)*m;
if(b<128){if(b===0||v>${Number.MAX_SAFE_INTEGER})bad();P=p;return v;}
}
bad();
}
${hasText ? stringReaderSource(g) : ""}${g.functions.join("\n")}
return function(bytes,view,p,end,copy){
E=end;B=bytes;${needsView ? `V=view||${g.external(viewOf)}(B);` : ""}views=copy;
const d=0;
Q=${minFreeValues}+${freeValuesPerByte}*(E-p);
try{
${g.prologue}${hasText ? openTextSource(g) : ""}${code.includes("I.") ? "I.bytes=B;I.view=V;I.end=E;" : ""}
${body}if(p!==E)bad();
${hasText ? "if(t!==te)bad();" : ""}return v;
}finally{B=V=I.bytes=I.view=0;${hasText ? "if(wide)W.closeWide();" : ""}}
};
})();
return{encode,decode};
`;
}

/** Generates and evaluates the code of a plan. Needs `new Function`. Returns `undefined` if it must stay interpreted. */
export function compile(plan: Plan): Compiled | undefined {
  if ([...nodesOf(plan.node)].some(isTooWide)) return undefined;
  const { source, externals } = generate(plan);
  return (new Function("x", source) as Factory)(externals);
}

function isTooWide({ kind, children }: Node): boolean {
  return (kind === "struct" || kind === "tuple") && children.length > maxMembersPerFunction;
}
