/**
 * Makes an error without the lines of its stack, which take most of the time. For errors that begin in this library: its lines tell the user nothing,
 * and those of a failed call are replaced by the caller's (`reject-call.ts`). Thousands of calls may fail in one moment.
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
