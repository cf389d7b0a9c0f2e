/*
 * Zod 4 keeps the schema that a getter or `z.lazy()` returns. If that function makes a new schema at every level, each new
 * path in a request leaves schemas behind for the life of the process. With one such field, the limit on nesting bounds
 * them. With several, there is no bound, so a server counts them (kept-copies.ts).
 *
 * A *copy* is a part inside another that looks the same, and that a field of the same name leads to. A schema that refers
 * to itself has no copies, however large it is.
 */
// Tested in test/integration/validation/request-values.test.ts.
import type { MaybeZodSchema } from "@pipit/codec/internal";
import { partsInside } from "./schema-parts.ts";

/** Two fields that each make a copy exceed this weight within {@link maxGenerations}. */
const maxCopyWeight = 5000;
const maxGenerations = 7;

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

/** Whether a schema of Zod 4 makes ever more copies of itself at each level. */
export function multipliesItself(schema: object): boolean {
  const found = new Map<object, Omit<Lineage, "signature">>();
  if ("_zod" in schema) found.set(schema, { field: "", outer: undefined });
  let weight = 0;
  for (const [part, { field, outer }] of found) {
    try {
      const lineage = { field, signature: signatureOf(part), outer };
      const generation = generationOf(lineage);
      if ((weight += weightOfCopy(generation)) > maxCopyWeight) return true;
      if (generation >= maxGenerations) continue;
      const { fields, others } = partsInside(part);
      const nameOf = (index: number): string => (others.length === 1 ? field : `${field.split("|")[0]}|${index}`);
      for (const [name, inner] of [...fields, ...others.map((other, i) => [nameOf(i), other] as const)])
        if (!found.has(inner)) found.set(inner, { field: name, outer: lineage });
    } catch {
      // The part refers to a later declaration.
    }
  }
  return false;
}

/** The field names of an object, or the source text of a lazy schema's function if that makes a new schema. */
function signatureOf({ _zod }: MaybeZodSchema): string | undefined {
  const getter = _zod?.def["getter"];
  if (typeof getter === "function") return getter() === _zod?.innerType ? undefined : String(getter);
  return _zod?.def.shape && Object.keys(_zod.def.shape).join();
}
