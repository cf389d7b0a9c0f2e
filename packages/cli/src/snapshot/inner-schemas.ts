/** The parts of a Zod schema that its JSON Schema leaves out: what follows `.pipe()`, and the contents of maps and sets. */
import { isDeepStrictEqual } from "node:util";
import { failsCheck, type Finding } from "./finding.ts";
import type { InnerSchemas, MessageSnapshot } from "./snapshot.ts";

/** The hidden rules that inner schemas describe. */
export const innerRules: readonly string[] = [
  "a rule after a transform",
  "the elements of a Set",
  "the entries of a Map",
];

/**
 * Compares the inner schemas that two versions of a message have at the same path. The cases of a union may have several
 * there. Each one that has changed is compared with the most compatible of the reader's changed ones.
 */
export function compareInnerSchemas(
  written: InnerSchemas,
  read: InnerSchemas,
  compare: (written: MessageSnapshot, read: MessageSnapshot, path: string) => Finding[],
): Finding[] {
  return Object.entries(written).flatMap(([path, sent]) => {
    const accepted = read[path] ?? [];
    const candidates = subtract(accepted, sent);
    const changed = subtract(sent, accepted);
    // Compared with itself, a schema yields the rules that no check can judge.
    const unjudged = subtract(sent, changed).flatMap((schema) => compare(schema, schema, path));
    const found = changed.flatMap((schema) => {
      const results = candidates.map((candidate) => compare(schema, candidate, path));
      return results.sort((a, b) => a.filter(failsCheck).length - b.filter(failsCheck).length)[0] ?? [];
    });
    return [...unjudged, ...found];
  });
}

/** Removes one equal schema for each of `others`. */
function subtract(schemas: readonly MessageSnapshot[], others: readonly MessageSnapshot[]): MessageSnapshot[] {
  const rest = [...schemas];
  for (const other of others) {
    const i = rest.findIndex((schema) => isDeepStrictEqual(schema, other));
    if (i >= 0) rest.splice(i, 1);
  }
  return rest;
}
