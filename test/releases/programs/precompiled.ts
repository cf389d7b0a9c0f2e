// Prints the module that `compileToSource` writes for each type. Loads those that it is given as a line, and answers
// with the types whose module encodes or decodes a value differently than their codec does.
import { createInterface } from "node:readline";
import { isDeepStrictEqual } from "node:util";
import { type CompiledModule, compileToSource, precompiled } from "pipit/codec";
import { types } from "./stored-types.ts";

const sources = Object.entries(types).map(([type, [codec]]) => [type, compileToSource(codec)]);
console.log(JSON.stringify(Object.fromEntries(sources)));

for await (const line of createInterface(process.stdin)) {
  const saved = JSON.parse(line) as Readonly<Record<string, string>>;
  const different: string[] = [];
  for (const [type, [codec, ...values]] of Object.entries(types)) {
    const url = `data:text/javascript,${encodeURIComponent(saved[type] ?? "")}`;
    const compiled = precompiled(codec, (await import(url)) as CompiledModule);
    for (const value of values) {
      const bytes = codec.encode(value);
      const isSame =
        Buffer.compare(compiled.encode(value), bytes) === 0 &&
        isDeepStrictEqual(compiled.decode(bytes), codec.decode(bytes));
      if (!isSame) different.push(type);
    }
  }
  console.log(JSON.stringify(different));
}
