import { keepScope } from "@pipit/core/internal";

/**
 * Binds a function to the current async context, and returns any other value unchanged. Many calls share a registry,
 * so a function in its options must not see the `AsyncLocalStorage` stores of whichever call triggers it.
 */
export function bindContext<T>(value: T): T {
  if (typeof value !== "function") return value;
  const scope = keepScope();
  return function (this: unknown, ...args: unknown[]): unknown {
    return scope.runInAsyncScope(value as () => unknown, this, ...args);
  } as T;
}
