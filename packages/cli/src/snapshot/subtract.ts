import { isDeepStrictEqual } from "node:util";

/** Removes one equal item for each of `others`, so that repeated items are counted. */
export function subtract<T>(items: readonly T[], others: readonly T[]): T[] {
  const rest = [...items];
  for (const other of others) {
    const i = rest.findIndex((item) => isDeepStrictEqual(item, other));
    if (i >= 0) rest.splice(i, 1);
  }
  return rest;
}
