/** Replaces a method for the rest of the process. The replacement gets the original, bound to its receiver. */
export function intercept<Owner extends object>(
  owner: Owner,
  name: string,
  replacement: (original: (...args: unknown[]) => unknown, args: unknown[], receiver: Owner) => unknown,
): void {
  const original = Reflect.get(owner, name) as (...args: unknown[]) => unknown;
  function value(this: Owner, ...args: unknown[]): unknown {
    return replacement(original.bind(this), args, this);
  }
  Object.defineProperty(owner, name, { value, writable: true, configurable: true });
}
