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

let madeWideObject = false;

/**
 * Reports that the message being interpreted has an object that V8 may store as a hash table. That takes five times the
 * memory of a compiled decoder's object, so its codec does not wait longer among many programs.
 */
export function noteWideObject(): void {
  madeWideObject = true;
}

/** Counts the messages that a codec interprets, and decides when it is compiled. */
export class CompileCounter {
  #messages: number;
  #hasWideObjects = false;

  constructor(isDue = false) {
    this.#messages = isDue ? Number.POSITIVE_INFINITY : 0;
  }

  /** Counts a message that was just interpreted. */
  add(byteCount: number): void {
    this.#hasWideObjects ||= madeWideObject;
    madeWideObject = false;
    const messages = Math.max(1, byteCount / bytesOfOneMessage);
    this.#messages += messages;
    // Interpreted rows can take more memory than compiled ones, so a long list never waits.
    if (messages >= messagesBeforeCompiling) this.#messages = Number.POSITIVE_INFINITY;
  }

  /** Whether to compile now. `nextByteCount` is the size of the message that is about to be decoded, if any. */
  isDue(nextByteCount = 0): boolean {
    const isLong = nextByteCount >= messagesBeforeCompiling * bytesOfOneMessage;
    const isEarly = isLong || this.#hasWideObjects || programs.count < manyPrograms;
    return this.#messages >= (isEarly ? messagesBeforeCompiling : messagesAmongManyPrograms);
  }

  /** Records an attempt to compile. If that fails, as with a nearly full stack, it is due again some messages later. */
  restart(): void {
    this.#messages = 0;
    programs.count++;
  }
}
