/**
 * Creates an error without a stack trace, which is most of its cost when thousands of calls fail at once. Library
 * frames do not help users, and a failed call gets the caller's stack anyway (`reject-call.ts`).
 */
export function untraced<T>(make: () => T): T {
  const stackTraceLimit: unknown = Reflect.get(Error, "stackTraceLimit");
  // Does not throw where the built-in objects are frozen.
  Reflect.set(Error, "stackTraceLimit", 0);
  try {
    return make();
  } finally {
    Reflect.set(Error, "stackTraceLimit", stackTraceLimit);
  }
}
