/** Whether a decoded message holds more than `limit` properties and items, at any depth. Stops counting there. */
export function hasMoreValuesThan(limit: number, message: unknown): boolean {
  return remainingAfter(message, limit) < 0;
}

function remainingAfter(value: unknown, limit: number): number {
  if (typeof value !== "object" || value === null || ArrayBuffer.isView(value)) return limit;
  const isCollection = Array.isArray(value) || value instanceof Map || value instanceof Set;
  let remaining = limit;
  for (const child of isCollection ? (value as Iterable<unknown>) : Object.values(value)) {
    if (--remaining < 0) break;
    remaining = remainingAfter(child, remaining);
  }
  return remaining;
}
