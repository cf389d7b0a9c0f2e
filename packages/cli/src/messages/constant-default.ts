/* oxlint-disable no-restricted-globals, no-restricted-properties -- a user's default reads the globals */
import { isDeepStrictEqual } from "node:util";
import { toJson } from "./json-values.ts";

/**
 * Returns a default as a JSON value, or undefined if it is computed, like a random id or today's date. Zod hides
 * whether a default is a function, so this reads it again with another clock and other random numbers.
 */
export function constantDefault(read: () => unknown): unknown {
  const value = readAt(0, 0, read);
  const later = readAt(1e12 + 1, 0.999, read);
  // A Temporal value has no properties, so only its text shows a difference.
  if (value === undefined || !isDeepStrictEqual(value, later) || toJson(value) !== toJson(later)) return undefined;
  // `.default(Date.now)` holds on to the real clock.
  if (typeof value === "number" && Math.abs(value - Date.now()) < 60_000) return undefined;
  return JSON.parse(toJson(value));
}

/** Reads a default with a fixed `Date` and seeded random numbers. Undefined if the default uses `Temporal.Now`. */
function readAt(nowMs: number, random: number, read: () => unknown): unknown {
  // Node can be built without Temporal.
  const { Temporal = { Now: {} } } = globalThis as { readonly Temporal?: { Now: object } };
  const real = { Date, Now: Temporal.Now, random: Math.random };
  let usesNow = false;
  Temporal.Now = new Proxy(real.Now, {
    get(target, key): unknown {
      usesNow = true;
      return Reflect.get(target, key);
    },
  });
  globalThis.Date = new Proxy(Date, {
    construct: (target, args) => Reflect.construct(target, args.length === 0 ? [nowMs] : args) as Date,
    get: (target, key): unknown => (key === "now" ? () => nowMs : Reflect.get(target, key)),
  });
  // The numbers must vary, since a default may draw until it gets a suitable one.
  let draws = 0;
  Math.random = () => (random + draws++ * Math.SQRT2) % 1;
  try {
    const value = read();
    return usesNow ? undefined : value;
  } finally {
    globalThis.Date = real.Date;
    Temporal.Now = real.Now;
    Math.random = real.random;
  }
}
