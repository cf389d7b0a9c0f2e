/** Lists what differs between two versions of a method, in the terms of its author. It judges nothing. */
import { fieldSegment } from "@pipit/codec/internal";
import type { Writer } from "./finding.ts";
import { without } from "./risks.ts";
import { messagesOf, type MethodSnapshot } from "./snapshot.ts";
import { type PairedTraits, pairedTraits } from "./traits.ts";

/** One edit of a message, at a path such as `shop.Shop/find request.name`. */
export type Difference = { readonly path: string } & (
  | { readonly type: "new field"; readonly isOptional: boolean }
  | { readonly type: "new values"; readonly values: readonly string[] }
  /** `isMismatch` says that the writer may send a type that the reader does not declare. */
  | { readonly type: "other type"; readonly text: string; readonly isMismatch: boolean }
  | { readonly type: "other rule"; readonly text: string }
);

export function differencesOf(name: string, old: MethodSnapshot, now: MethodSnapshot): Difference[] {
  const oldMessages = messagesOf({ [name]: old });
  return [...messagesOf({ [name]: now })].flatMap(([root, message]) => {
    const before = oldMessages.get(root);
    const writer = root === `${name} request` ? "client" : "server";
    return before === undefined
      ? []
      : pairedTraits(before, message, root).flatMap((pair) => compareTraits(pair, writer));
  });
}

function compareTraits({ path, old, now }: PairedTraits, writer: Writer): Difference[] {
  const found: Difference[] = [];
  if (without(old.types, now.types).length + without(now.types, old.types).length > 0) {
    const [written, read] = writer === "client" ? [old.types, now.types] : [now.types, old.types];
    const declared = read.includes("number") ? [...read, "integer"] : read;
    const text = `the type changed from ${old.types.join(" or ")} to ${now.types.join(" or ")}`;
    found.push({ type: "other type", path, text, isMismatch: without(written, declared).length > 0 });
  } else {
    const [added, removed] = [without(now.values, old.values), without(old.values, now.values)];
    if (added.length > 0) found.push({ type: "new values", path, values: added });
    if (removed.length > 0) found.push({ type: "other rule", path, text: `no longer has ${removed.join(", ")}` });
    for (const keyword of Object.keys({ ...old.bounds, ...now.bounds })) {
      const [before, after] = [old.bounds[keyword] ?? "none", now.bounds[keyword] ?? "none"];
      if (before !== after)
        found.push({ type: "other rule", path, text: `${keyword} was ${before}, and is now ${after}` });
    }
  }
  for (const [name, isOptional] of now.fields) {
    const field = path + fieldSegment(name);
    if (!old.fields.has(name)) found.push({ type: "new field", path: field, isOptional });
    else if (old.fields.get(name) !== isOptional)
      found.push({ type: "other rule", path: field, text: `is now ${isOptional ? "optional" : "required"}` });
  }
  return found;
}
