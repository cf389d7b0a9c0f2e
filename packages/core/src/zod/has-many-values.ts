/** An object can cause an issue for each field of its schema, and a string or number only a few. */
const valuesPerObject = 10;

/** Whether a value holds more than `limit` fields and items, at any depth. A nested object or list counts as ten. */
export function hasManyValues(value: unknown, limit: number): boolean {
  return remainingAfter(value, limit + valuesPerObject) < 0;
}

function remainingAfter(value: unknown, limit: number): number {
  if (typeof value !== "object" || value === null) return limit - 1;
  let remaining = limit - valuesPerObject;
  if (Array.isArray(value) || value instanceof Map || value instanceof Set) {
    for (const item of value) {
      if (remaining < 0) break;
      remaining = remainingAfter(item, remaining);
    }
  } else if (!ArrayBuffer.isView(value)) {
    for (const key in value) {
      if (remaining < 0) break;
      remaining = remainingAfter((value as Record<string, unknown>)[key], remaining);
    }
  }
  return remaining;
}
