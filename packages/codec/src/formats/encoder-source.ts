import type { Writer } from "../bytes/writer.ts";
import type { Source } from "../engine/source.ts";

/** Writes a message at `writer.pos`, which moves only on success. Throws a meaningless value for any error. */
export type CompiledEncoder = (writer: Writer, value: unknown) => void;

/** The parts of an encoder that are generated. */
export interface EncoderParts {
  readonly source: Source;
  /** One for each type of message. */
  readonly functions: readonly string[];
}

/**
 * Compiles an encoder.
 *
 * @param helpers functions that the format needs
 * @param write the expression that writes the message `v` at `p`, and returns the position after it
 */
export function compileEncoderProgram(
  { source, functions }: EncoderParts,
  helpers: string,
  write: string,
): CompiledEncoder {
  return source.run(
    `var w,B,V,L,busy=0;
function G(p,n){w.pos=p;w.reserve(n);B=w.bytes;V=w.view;L=B.length;}
${helpers}
${functions.join("\n")}
return function(writer,v){
if(busy)bad();
busy=1;
w=writer;
let p=w.pos;
try{
if(B!==w.bytes||!B.length){B=w.bytes;V=w.view;L=B.length;}
p=${write};
}finally{w.pos=p;busy=0;if(L>65536)w=B=V=0;}
};`,
  );
}
