/*
 * Zod 4 keeps the schema that a getter or `z.lazy()` returns. If that function makes a new schema at every level, each new
 * path in a request leaves schemas behind for the life of the process, so a server counts them (watch/kept-copies.ts).
 *
 * A *copy* is a part inside another that looks the same, if it is directly inside, or a field of the same name leads to
 * both. A schema that refers to itself has no copies, however large it is.
 */
// Tested in test/integration/validation/request-values.test.ts.

/** The way from a schema to one of its parts. */
export interface Lineage {
  /** The name of the last field on the way, and the position in the last union after it. */
  readonly field: string;
  /** What the part looks like, if it is one that can be a copy. */
  readonly signature: string | undefined;
  /** Whether the part is a lazy schema, whose content is still directly inside the object around it. */
  readonly isLazy?: boolean;
  readonly outer: Lineage | undefined;
}

/** The number of parts around a part of which it is a copy. */
export function generationOf({ field, signature, outer }: Lineage): number {
  if (signature === undefined) return 0;
  let generation = 0;
  let isDirect = true;
  for (let one = outer; one !== undefined; one = one.outer) {
    if (one.signature === signature) generation += Number(isDirect || one.field === field);
    else if (one.signature !== undefined && one.isLazy !== true) isDirect = false;
  }
  return generation;
}

/** What a copy counts. Generated schemas have parts that look like first copies, but hardly any like copies of copies. */
export function weightOfCopy(generation: number): number {
  return generation < 2 ? generation : 10;
}
