/**
 * Builds the source text of a generated function. Functions, tables and other values are not written into the text:
 * they are *externals*, which are passed in as the list `x`.
 */
export class Source {
  /** The variable name of each runtime value that the generated source refers to. */
  externals: Map<unknown, string> = new Map();
  /** The source text of each helper function generated so far. */
  readonly functions: string[] = [];
  #code = "";
  #nameCount = 0;

  /** Returns an unused variable name. */
  newName(): string {
    return `_${(this.#nameCount++).toString(36)}`;
  }

  /** Appends a line of statements to the generated source. */
  line(text: string): void {
    this.#code += `${text}\n`;
  }

  /** Emits a `const` for an expression, and returns its name. An expression that is just a name is returned as is. */
  bind(expression: string): string {
    if (/^\w+$/.test(expression)) return expression;
    const name = this.newName();
    this.line(`const ${name}=${expression};`);
    return name;
  }

  /** Makes a runtime value available to the generated code, and returns the variable name that refers to it. */
  external(value: unknown): string {
    const { externals } = this;
    if (!externals.has(value)) externals.set(value, `x${externals.size}`);
    return externals.get(value) as string;
  }

  /** Runs `emit`, and returns the source text that it generated instead of appending that text to the output. */
  capture(emit: () => void): string {
    const before = this.#code;
    this.#code = "";
    emit();
    const captured = this.#code;
    this.#code = before;
    return captured;
  }
}

/** Prefixes generated code with declarations of the runtime values it uses, and of `bad()`, which bails out. */
export function programOf({ externals }: Source, body: string): string {
  return `"use strict";\nconst [${[...externals.values()].join()}]=x,bad=()=>{throw 0};\n${body}`;
}

/** Compiles `body` as a function body, runs it, and returns its result. */
export function runProgram<T>(source: Source, body: string): T {
  return (new Function("x", programOf(source, body)) as (externals: unknown[]) => T)([...source.externals.keys()]);
}
