/**
 * Collects the source text of generated code. Nothing that comes from a contract, a `.proto` file or a message gets into the text, but for
 * names of properties that are plain identifiers: all else is *externals*, values that are passed in as a list.
 */
export class Source {
  readonly #externals = new Map<unknown, string>();
  #lines: string[] = [];
  #nameCount = 0;

  /** Adds statements. */
  line(text: string): void {
    this.#lines.push(text);
  }

  /** A variable name not used before. */
  name(): string {
    return `_${(this.#nameCount++).toString(36)}`;
  }

  /** Declares a constant for an expression, and returns its name. */
  bind(expression: string): string {
    const name = this.name();
    this.line(`const ${name}=${expression};`);
    return name;
  }

  /** Adds a value to the externals, and returns its name in the text. */
  external(value: unknown): string {
    let name = this.#externals.get(value);
    if (name === undefined) {
      name = `x${this.#externals.size}`;
      this.#externals.set(value, name);
    }
    return name;
  }

  /** Runs a program: the body of a function that is given the externals, and returns the result of that. */
  run<T>(body: string): T {
    const program = `"use strict";const [${[...this.#externals.values()].join()}]=x,bad=()=>{throw 0};\n${body}`;
    return (new Function("x", program) as (externals: readonly unknown[]) => T)([...this.#externals.keys()]);
  }

  /** Returns the statements that `emit` adds, instead of adding them. */
  capture(emit: () => void): string {
    const before = this.#lines;
    this.#lines = [];
    emit();
    const text = this.#lines.join("\n");
    this.#lines = before;
    return text;
  }
}

/** Whether a property can be written as `object.name`, and belongs to no object unless it is set. */
export function isPlainName(name: string): boolean {
  return /^[A-Za-z_$][\w$]*$/.test(name) && !(name in Object.prototype);
}
