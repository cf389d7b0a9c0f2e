/**
 * Like `instanceof Error`, but also true for an error of another realm. Jest runs Pipit in a realm of its own, so
 * there `instanceof` fails for every error that Node creates.
 */
export function isError(value: unknown): value is Error {
  if (value instanceof Error) return true;
  const tag = Object.prototype.toString.call(value);
  return tag === "[object Error]" || tag === "[object DOMException]";
}
