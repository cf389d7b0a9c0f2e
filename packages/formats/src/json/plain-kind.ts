/**
 * The kind of an object that JSON writes by its content alone, or undefined for any other object.
 *
 * A fast path that builds on this adds its own conditions. `plainText` writes JSON, so it declines keys that look like
 * tags, and numbers that are not finite.
 */
export function plainKindOf(value: object): "date" | "array" | "object" | undefined {
  const prototype: unknown = Object.getPrototypeOf(value);
  if (prototype === Date.prototype) return "date";
  if (hasToJson(value)) return undefined;
  if (prototype === Array.prototype) return "array";
  // The JSON codec refuses an object that has a tag.
  const tag = (value as { [Symbol.toStringTag]?: unknown })[Symbol.toStringTag];
  return prototype === Object.prototype && tag === undefined ? "object" : undefined;
}

/** Whether an object has a `toJSON` method, its own or an inherited one. */
function hasToJson(value: object): boolean {
  return typeof (value as { toJSON?: unknown }).toJSON === "function";
}
