import { viewOf } from "../bytes/reader.ts";
import { budgetFor } from "./budget.ts";
import type { Source } from "../engine/source.ts";
import { textReader } from "./text-and-varints.ts";

/**
 * Reads the message that fills `bytes[start … end)`. Makes a view of `bytes` only if it needs one and none is given. Throws a meaningless value for
 * any error, and for what only the interpreter reads.
 */
export type CompiledDecoder = (
  bytes: Uint8Array,
  view: DataView | undefined,
  start: number,
  end: number,
  views: boolean,
) => unknown;

/** The parts of a decoder that are generated. */
export interface DecoderParts {
  readonly source: Source;
  /** One for each type of message. */
  readonly functions: readonly string[];
  /** Whether absent members may get a default. */
  readonly usesDefaults: boolean;
}

/**
 * Compiles a decoder.
 *
 * @param helpers functions that the format needs, beside the one that reads text
 * @param body statements that read the message between `p` and `end` into `v`
 */
export function compileDecoderProgram(
  { source, functions, usesDefaults }: DecoderParts,
  helpers: string,
  body: string,
): CompiledDecoder {
  const [usesBudget, usesView] = ["Q-=", "V.get"].map((use) => functions.some((text) => text.includes(use)));
  const [view, budget] = [viewOf, budgetFor].map((one) => source.external(one));
  return source.run(
    `var B,V,H=0,P=0,Q=0,E=0,G=0,views=false;
${helpers}
${textReader(source)}
${functions.join("\n")}
function read(bytes,given,p,end,copy){
B=bytes;V=given${usesView ? `||${view}(B)` : ""};E=end;views=copy;sb=k=0;${usesBudget ? `Q=${budget}(end-p);` : ""}
${body}
B=V=0;
return v;
}
${usesDefaults ? guardedRead : "return read;"}`,
  );
}

/** Functions that make defaults are the user's, and may decode with this very codec. The inner message is then interpreted. */
const guardedRead = `let busy=0;
return function(bytes,given,p,end,copy){
if(busy)bad();
busy=1;
try{return read(bytes,given,p,end,copy);}finally{busy=0;}
};`;
