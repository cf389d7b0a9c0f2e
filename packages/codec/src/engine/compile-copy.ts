import { chargeMemory, objectWords } from "../bytes/decoded-size.ts";
import { mayCompile } from "./may-compile.ts";
import { runProgram, Source } from "./source.ts";

/** V8 stores larger object literals as hash tables, so generated code gains little. */
const maxCompiledKeys = 127;

/**
 * Generates a function that copies a flat object with a literal, which is several times as fast as a spread that sees
 * many shapes. The function returns `undefined` once the object has other keys, or is no longer flat.
 */
export function compileCopy(object: object): (() => unknown) | undefined {
  const keys = Object.keys(object);
  if (keys.length > maxCompiledKeys || keys.includes("__proto__") || !mayCompile()) return undefined;
  const names = keys.map((key) => JSON.stringify(key));
  const reads = names.map(
    (name, i) => `const v${i} = object[${name}]; if (typeof v${i} === "object" && v${i}) return;`,
  );
  const body = `return (object, keys, charge) => () => {
    let n = 0;
    for (const key in object) if (key !== keys[n++]) return;
    if (n !== ${keys.length}) return;
    ${reads.join("\n")}
    charge(${objectWords + keys.length});
    return { ${names.map((name, i) => `${name}: v${i}`).join()} };
  }`;
  return runProgram<(...values: unknown[]) => () => unknown>(new Source(), body)(object, keys, chargeMemory);
}
