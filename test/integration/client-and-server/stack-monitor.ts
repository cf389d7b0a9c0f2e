import assert from "node:assert/strict";

/** Capturing a stack costs more than a call. A recursion makes many stacks deep, so a sample finds it. */
const sampleInterval = 5;

/** Finds recursions by the depth of the stack. Until it is disposed, errors capture no stack, which saves time. */
export class StackMonitor implements Disposable {
  readonly #stackTraceLimit = Error.stackTraceLimit;
  #count = 0;
  #deepest = 0;

  constructor() {
    Error.stackTraceLimit = 0;
  }

  record(): void {
    if (this.#count++ % sampleInterval !== 0) return;
    const { prepareStackTrace, stackTraceLimit } = Error;
    Error.stackTraceLimit = Infinity;
    Error.prepareStackTrace = (_, frames) => frames.length;
    this.#deepest = Math.max(this.#deepest, Number(new Error().stack));
    Object.assign(Error, { prepareStackTrace, stackTraceLimit });
  }

  assertAtMost(maxDepth: number): void {
    assert.ok(this.#deepest <= maxDepth, `a user's function ran ${this.#deepest} stack frames deep`);
  }

  [Symbol.dispose](): void {
    Error.stackTraceLimit = this.#stackTraceLimit;
  }
}
