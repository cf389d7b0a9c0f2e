/** Safe access to own properties whose names come from data, and may be `__proto__` or `constructor`. */

/** Defines an own property with any name. Assignment to `__proto__` would replace the prototype. */
export function defineOwn(object: object, name: string, value: unknown): void {
  Object.defineProperty(object, name, { value, writable: true, enumerable: true, configurable: true });
}

/** Sets an own property. Uses `defineProperty` for inherited names: assignment throws if the prototype is frozen. */
export function setOwn(object: Record<string, unknown>, name: string, value: unknown): void {
  if (name in object) defineOwn(object, name, value);
  else object[name] = value;
}

/** Reads a property, ignoring properties inherited from `Object.prototype`. */
export function getOwn(object: Readonly<Record<string, unknown>>, name: string): unknown {
  return name in Object.prototype && !Object.hasOwn(object, name) ? undefined : object[name];
}
