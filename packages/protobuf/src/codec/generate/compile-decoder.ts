import { type CompiledDecoder, maxDepth, varintReader } from "@pipit/codec/internal";
import type { ValuePlan } from "../../match/plan.ts";
import { DecoderGenerator } from "./decoder-generator.ts";

/** Generates and compiles the JavaScript function that decodes the Protobuf message type that `plan` describes. */
export function compileDecoder(plan: ValuePlan): CompiledDecoder {
  const generator = new DecoderGenerator();
  let result = "";
  const body = generator.source.capture(() => {
    result = generator.message(plan, "p", "end", "1");
  });
  return generator.source.compile(varintReader + skipFunction, `${body}\nconst v=${result};`);
}

const skipFunction = `
function A(p){const t=U(p);if(H!==0||P-p>5||P-p>1&&B[P-1]===0)bad();return t;}
function K(p,t,g=1){
switch(t&7){
case 0:U(p);return P;
case 1:return p+8;
case 2:{const n=U(p);if(H!==0)bad();return P+n;}
case 3:
if(g>${maxDepth})bad();
for(;;){
const s=A(p);p=P;
if(s<8)bad();
if((s&7)!==4)p=K(p,s,g+1);
else if(s===t+1)return p;
else bad();
}
case 5:return p+4;
}
bad();
}`;
