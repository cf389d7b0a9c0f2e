/** What the rows of large-requests.test.ts have in common. */

/** A schema, and a function that makes its request. The request has a size in proportion to `count`. */
export type Row = readonly [schema: () => object, request: (count: number) => unknown];

export const times = <T>(count: number, make: (index: number) => T): T[] =>
  Array.from({ length: count }, (_, i) => make(i));
export const entries = <T>(count: number, value: T): (readonly [string, T])[] =>
  times(count, (i) => [`_${i.toString(36)}`, value] as const);
export const fields = <T>(count: number, value: T): Record<string, T> => Object.fromEntries(entries(count, value));
export const nest = (depth: number, inner: unknown, wrap: (inner: unknown) => unknown): unknown =>
  depth === 0 ? inner : wrap(nest(depth - 1, inner, wrap));

export const zeros = (count: number): number[] => new Array<number>(count).fill(0);
export const repeated =
  (row: unknown) =>
  (count: number): unknown[] =>
    new Array<unknown>(count).fill(row);
export const emptyRows = repeated({});
export const rows = repeated({ kind: "c", id: 0 });
export const keys = (count: number): object => fields(count, 0);
export const tree = (count: number): object => ({
  n: 0,
  ...(count > 1 && { l: tree(count >> 1) }),
  ...(count > 2 && { r: tree((count - 1) >> 1) }),
});

export const zones = times(400, (i) => `Continent/City_${i}`);

/** A check that takes memory after its promise has been counted. */
export async function later(): Promise<boolean> {
  await Promise.resolve();
  const held = zeros(250);
  await new Promise(setImmediate);
  return held.length > 0;
}

/** A check whose database is down. */
export const down = (): Promise<boolean> => new Promise((_, reject) => setTimeout(reject, 20, new Error("down")));
