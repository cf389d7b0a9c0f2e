/** Generating code costs about as much as interpreting this many messages. */
const messagesBeforeCompiling = 20;
/**
 * V8 optimizes each generated program separately, which takes thousands of calls and much memory. Once a process has
 * many programs, the interpreter that they all share is optimized already, and is faster for a rare type.
 */
const manyPrograms = 16;
const messagesAmongManyPrograms = 5000;
/** A long message counts once per this many bytes. */
const bytesOfOneMessage = 1024;

/** How often a codec of this process has become due for compiling. */
export const programs = { count: 0 };

/** Counts the messages that a codec interprets, and decides when it is compiled. */
export class CompileCounter {
  #messages: number;

  constructor(isDue = false) {
    this.#messages = isDue ? Number.POSITIVE_INFINITY : 0;
  }

  add(byteCount: number): void {
    const messages = Math.max(1, byteCount / bytesOfOneMessage);
    this.#messages += messages;
    // Interpreted rows can take more memory than compiled ones, so a long list never waits.
    if (messages >= messagesBeforeCompiling) this.#messages = Number.POSITIVE_INFINITY;
  }

  get isDue(): boolean {
    return this.#messages >= (programs.count < manyPrograms ? messagesBeforeCompiling : messagesAmongManyPrograms);
  }

  /** Records an attempt to compile. If that fails, as with a nearly full stack, it is due again some messages later. */
  restart(): void {
    this.#messages = 0;
    programs.count++;
  }
}
