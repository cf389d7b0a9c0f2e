/**
 * Builds the source text of a generated function. Functions, tables and other values are not written into the text:
 * they are *externals*, which are passed in as the list `x`.
 */
export class Source {
  /** The variable name of each runtime value that the generated source refers to. */
  externals: Map<unknown, string> = new Map();
  /** The finished helper functions. */
  readonly functions: string[] = [];
  #code = "";
  #nameCount = 0;

  /** Returns an unused variable name. */
  newName(): string {
    return `_${(this.#nameCount++).toString(36)}`;
  }

  /** Emits statements. */
  line(text: string): void {
    this.#code += `${text}\n`;
  }

  /** Declares a constant for an expression and returns its name. A plain name is returned unchanged. */
  bind(expression: string): string {
    if (/^\w+$/.test(expression)) return expression;
    const name = this.newName();
    this.line(`const ${name}=${expression};`);
    return name;
  }

  /** Registers an external and returns its variable name. */
  external(value: unknown): string {
    const { externals } = this;
    if (!externals.has(value)) externals.set(value, `x${externals.size}`);
    return externals.get(value) as string;
  }

  /** Runs `emit` and returns its statements instead of emitting them. */
  capture(emit: () => void): string {
    const before = this.#code;
    this.#code = "";
    emit();
    const captured = this.#code;
    this.#code = before;
    return captured;
  }
}

/** Prefixes `body` with the declarations of the externals and of `bad()`, which falls back to the interpreter. */
export function programOf({ externals }: Source, body: string): string {
  return `"use strict";\nconst [${[...externals.values()].join()}]=x,bad=()=>{throw 0};\n${body}`;
}

/** Compiles `body` as a function body, runs it, and returns its result. */
export function runProgram<T>(source: Source, body: string): T {
  return (new Function("x", programOf(source, body)) as (externals: unknown[]) => T)([...source.externals.keys()]);
}
