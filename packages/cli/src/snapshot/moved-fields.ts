/** Finds a field that one object of a message has lost, and another has gained. */
import type { Finding, Writer } from "./finding.ts";
import { possibleMove, without } from "./risks.ts";
import type { MessageSnapshot } from "./snapshot.ts";
import { pairedTraits } from "./traits.ts";

/** Warns of each field that may have moved. No check can tell that from a removal and an unrelated addition. */
export function movedFields(written: MessageSnapshot, read: MessageSnapshot, root: string, writer: Writer): Finding[] {
  const [old, now] = writer === "client" ? [written, read] : [read, written];
  const objects = pairedTraits(old, now, root).map((pair) => ({
    path: pair.path,
    before: [...pair.old.fields.keys()],
    after: [...pair.now.fields.keys()],
  }));
  const gainedAt = new Map<string, string>();
  for (const { path, before, after } of objects.toReversed())
    for (const name of without(after, before)) gainedAt.set(name, path);
  return objects.flatMap(({ path, before, after }) => {
    // If the field's object has also gained one, the check has reported a possible rename, or followed an alias.
    if (without(after, before).length > 0) return [];
    return without(before, after).flatMap((name) => {
      const target = gainedAt.get(name);
      return target === undefined ? [] : possibleMove(path, name, target.slice(target.indexOf(" ") + 1), writer);
    });
  });
}
