type Method = (...args: unknown[]) => unknown;

/** A method that is intercepted until `restore` is called. */
export interface Interception {
  /** Calls the method without the interception. */
  readonly original: Method;
  /** Ends the interception. A wrapper that other code has added since then stays, and reaches the original. */
  restore(): void;
}

/** Other code may put an ended interceptor back when it removes its wrapper. Those must not pile up. */
const originals = new WeakMap<Method, Method>();

/** Sends the calls of an object's method to `onCall`. Unlike a proxy, this keeps the object's identity. */
export function interceptMethod(
  target: object,
  name: string,
  onCall: (args: readonly unknown[], proceed: () => unknown) => unknown,
): Interception {
  const current = Reflect.get(target, name) as Method;
  const method = originals.get(current) ?? current;
  const wasOwn = Object.hasOwn(target, name);
  const original = method.bind(target);
  let isActive = true;
  const interceptor: Method = (...args) => (isActive ? onCall(args, () => original(...args)) : original(...args));
  originals.set(interceptor, method);
  Reflect.set(target, name, interceptor);
  return {
    original,
    restore() {
      isActive = false;
      if (Reflect.get(target, name) !== interceptor) return;
      if (wasOwn) Reflect.set(target, name, method);
      else Reflect.deleteProperty(target, name);
    },
  };
}
