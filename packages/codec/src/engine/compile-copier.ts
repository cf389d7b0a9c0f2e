import { chargeMemory, objectWords } from "../bytes/decoded-size.ts";
import { flatObjectOf } from "./default-copier.ts";
import { runProgram, Source } from "./source.ts";

/**
 * If an external of a compiled codec copies a flat default, returns an equivalent that uses an object literal, which is
 * faster than a spread. Returns other externals as they are. This code is not part of the codec's own source, whose
 * hash must go on matching precompiled modules.
 */
export function compileCopier(external: unknown): unknown {
  const object = flatObjectOf(external);
  if (object === undefined || Object.hasOwn(object, "__proto__")) return external;
  const keys = Object.keys(object);
  const source = new Source();
  const original = source.external(object);
  // The general copier takes over if the program has since changed the keys, or stored an object.
  const fallBack = `return ${source.external(external)}();`;
  const body = source.capture(() => {
    source.line(`let n=0;for(const key in ${original})if(key!==${source.external(keys)}[n++])${fallBack}`);
    source.line(`if(n!==${keys.length})${fallBack}`);
    const members = keys.map((key) => {
      const name = JSON.stringify(key);
      const value = source.bind(`${original}[${name}]`);
      source.line(`if(typeof ${value}==="object"&&${value}!==null)${fallBack}`);
      return `${name}:${value}`;
    });
    source.line(`${source.external(chargeMemory)}(${objectWords + keys.length});return{${members.join()}};`);
  });
  return runProgram(source, `return()=>{${body}}`);
}
