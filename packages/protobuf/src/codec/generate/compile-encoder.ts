import { type CompiledEncoder, lengthPrefixedWriters } from "@pipit/codec/internal";
import type { ValuePlan } from "../../match/plan.ts";
import { insertLength } from "../wire/output.ts";
import { EncoderGenerator } from "./encoder-generator.ts";

/** Generates and compiles the JavaScript function that encodes the Protobuf message type that `plan` describes. */
export function compileEncoder(plan: ValuePlan): CompiledEncoder {
  const generator = new EncoderGenerator();
  const { source } = generator;
  const body = source.capture(() => generator.messageFields(plan, "v", "1"));
  const helpers = `${lengthPrefixedWriters(source)}
function M(q,p){const n=p-q-1;if(n<128){B[q]=n;return p;}return ${source.external(insertLength)}(B,q,p);}
function write(v,p){
${body}
return p;
}`;
  return source.compile(helpers, "write(v,p)");
}
