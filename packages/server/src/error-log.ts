import type { Clock } from "@pipit/core";
import { isPrintableError, messageOf } from "@pipit/core/internal";
import { printLine } from "./print-line.ts";

/** Length of the window in which an error's stack is printed only once, in milliseconds. */
const windowMs = 10_000;
/** Most stacks that are printed, and remembered, in one window. */
const maxStacks = 50;
/** Most characters of a message that is printed without its stack. */
const maxSummaryChars = 200;

/**
 * The default `onError`: prints the method, id and stack of unexpected errors to stderr, with a rate limit on stacks.
 *
 * Every error still gets a line with its id, which is all that its caller knows. Nothing is buffered, so a crash loses
 * no id.
 */
export class ErrorLog {
  readonly #clock: Clock;
  /** The errors whose stack was printed in this window, by method and stack frames. */
  readonly #printed = new Map<string, { readonly id: string; readonly summary: string }>();
  #windowEndMs = Number.NEGATIVE_INFINITY;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  print(error: unknown, method: string, id: string): void {
    printLine(this.#format(error, method, id));
  }

  #format(error: unknown, method: string, id: string): string {
    const nowMs = this.#clock.now();
    if (nowMs >= this.#windowEndMs) {
      this.#windowEndMs = nowMs + windowMs;
      this.#printed.clear();
    }
    const message = messageOf(error);
    const stack = isPrintableError(error) && typeof error.stack === "string" ? error.stack : message;
    const summary = message.slice(0, maxSummaryChars).replaceAll(/\s+/g, " ");
    // Without the message, which often quotes the request.
    const key = `${method} ${stack.replace(message, "")}`;
    const first = this.#printed.get(key);
    if (first !== undefined)
      return `Error id ${id}: like ${first.id}${summary === first.summary ? "" : `: ${summary}`}`;
    if (this.#printed.size >= maxStacks) return `Handler of ${method} failed, id ${id}: ${summary}`;
    this.#printed.set(key, { id, summary });
    return `Handler of ${method} failed, id ${id}\n${stack}`;
  }
}
