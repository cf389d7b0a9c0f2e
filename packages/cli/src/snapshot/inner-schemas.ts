/** The parts of a Zod schema that its JSON Schema leaves out: what follows `.pipe()`, and the contents of maps and sets. */
import { failsCheck, type Finding } from "./finding.ts";
import type { InnerSchemas, MessageSnapshot } from "./snapshot.ts";
import { subtract } from "./subtract.ts";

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
    return subtract(sent, accepted).flatMap((schema) => {
      const results = candidates.map((candidate) => compare(schema, candidate, path));
      return results.sort((a, b) => a.filter(failsCheck).length - b.filter(failsCheck).length)[0] ?? [];
    });
  });
}
