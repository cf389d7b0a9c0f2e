import type { HessianWriter } from "./hessian-writer.ts";

/** The fields of `java.lang.Throwable`. */
export const throwableFields: readonly string[] = ["suppressedExceptions", "stackTrace", "cause", "detailMessage"];

/**
 * Writes the `Throwable` fields of a new exception with only a message. Without them, Java could not add a cause or a
 * stack trace. The exception must be the reader's first object, because its empty cause is a reference to index 0.
 */
export function writeThrowable(to: HessianWriter, message: string): void {
  to.list(0);
  to.list(0, "[java.lang.StackTraceElement");
  to.reference(0);
  to.text(message);
}
