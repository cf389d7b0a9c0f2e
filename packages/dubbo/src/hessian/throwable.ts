import type { HessianWriter } from "./hessian-writer.ts";

/** The fields of `java.lang.Throwable`. */
export const throwableFields: readonly string[] = ["suppressedExceptions", "stackTrace", "cause", "detailMessage"];

/**
 * Writes the standard `Throwable` fields of a Java exception: `message`, and an empty stack trace and cause. Java needs
 * them to add either later. The exception must be the message's first object: "no cause" is a reference to object 0.
 */
export function writeThrowable(to: HessianWriter, message: string): void {
  to.list(0);
  to.list(0, "[java.lang.StackTraceElement");
  to.reference(0);
  to.text(message);
}
