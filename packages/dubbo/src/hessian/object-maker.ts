import { mayCompile, setOwn } from "@pipit/codec/internal";

/** The number of objects created before compiling a factory, which costs as much as a few hundred objects. */
const objectsBeforeCompiling = 200;

/** Creates plain objects with fixed keys. A compiled object literal is several times as fast as assignments. */
export class ObjectMaker {
  readonly #names: readonly string[];
  #left: number;
  #compiled: ((values: readonly unknown[]) => object) | undefined;

  constructor(names: readonly string[]) {
    this.#names = names;
    // In an object literal, `__proto__` sets the prototype instead of a key.
    this.#left = names.includes("__proto__") || !mayCompile() ? Number.POSITIVE_INFINITY : objectsBeforeCompiling;
  }

  /** @param values one value per key, in order */
  make(values: readonly unknown[]): object {
    if (this.#compiled !== undefined) return this.#compiled(values);
    if (--this.#left === 0) this.#compiled = compile(this.#names);
    const object = {};
    for (let i = 0; i < values.length; i++) setOwn(object, this.#names[i] as string, values[i]);
    return object;
  }
}

/** The names come from a contract, never from a message, so they are safe to compile. */
function compile(names: readonly string[]): (values: readonly unknown[]) => object {
  const members = names.map((name, i) => `${JSON.stringify(name)}:v[${i}]`);
  return new Function("v", `return {${members.join()}}`) as (values: readonly unknown[]) => object;
}
