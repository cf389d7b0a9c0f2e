/** Runs one set of tests on both engines: the same laws hold for generated code and for the interpreter. */
import { interpreted, withCompiledCode } from "../src/engine/codec.ts";
import { compile } from "../src/engine/compile.ts";
import { planOf } from "../src/engine/plan.ts";
import type { Codec, HasDef } from "../src/index.ts";
import { mayCompile } from "../src/support/may-compile.ts";

/** Returns a copy of the codec that is compiled before its first message, where allowed. */
export function compiledAtOnce<C extends HasDef>(codec: C): C {
  const plan = planOf(codec["~def"]);
  const code = plan.foreign || !mayCompile() ? undefined : compile(plan);
  return code === undefined ? interpreted(codec) : withCompiledCode(codec["~def"], plan, code);
}

/** What is needed to run a codec under either engine. */
export interface Engine {
  readonly name: "compiled" | "interpreted";
  of<C>(codec: C): C;
}

export const engines: readonly Engine[] = [
  { name: "compiled", of: (codec) => compiledAtOnce(codec as Codec<unknown>) as never },
  { name: "interpreted", of: (codec) => interpreted(codec as Codec<unknown>) as never },
];

/** Every text that becomes code while `work` runs. */
export function sourcesOf(work: () => void): string[] {
  const seen: string[] = [];
  const real = globalThis.Function;
  globalThis.Function = new Proxy(real, {
    construct(target, args) {
      seen.push(args.join(""));
      return Reflect.construct(target, args);
    },
  });
  try {
    work();
  } finally {
    globalThis.Function = real;
  }
  return seen;
}

export function hex(bytes: Uint8Array): string {
  return Array.from(bytes, (byte) => byte.toString(16).padStart(2, "0")).join("");
}

export function unhex(text: string): Uint8Array {
  const digits = text.replaceAll(" ", "");
  return Uint8Array.from({ length: digits.length / 2 }, (_, i) => Number.parseInt(digits.slice(2 * i, 2 * i + 2), 16));
}
