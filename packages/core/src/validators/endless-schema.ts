/*
 * Zod 4 keeps the schema that a getter or `z.lazy()` returns. If that function makes a new schema at every level, each new
 * path in a request leaves schemas behind for the life of the process. With one such field, the limit on nesting bounds
 * them. With several, there is no bound, so a server counts them (watch/kept-copies.ts).
 *
 * A *copy* is a part inside another that looks the same, and that a field of the same name leads to. A schema that refers
 * to itself has no copies, however large it is.
 */
// Tested in test/integration/validation/request-values.test.ts.

/** The way from a schema to one of its parts. */
export interface Lineage {
  /** The name of the last field on the way, and the position in the last union after it. */
  readonly field: string;
  /** What the part looks like, if it is one that can be a copy. */
  readonly signature: string | undefined;
  readonly outer: Lineage | undefined;
}

/** The number of parts around a part of which it is a copy. */
export function generationOf({ field, signature, outer }: Lineage): number {
  let generation = 0;
  if (signature !== undefined)
    for (let one = outer; one !== undefined; one = one.outer)
      if (one.signature === signature && one.field === field) generation++;
  return generation;
}

/** What a copy counts. Generated schemas have parts that look like first copies, but hardly any like copies of copies. */
export function weightOfCopy(generation: number): number {
  return generation < 2 ? generation : 10;
}
