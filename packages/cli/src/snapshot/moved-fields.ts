/** Finds a field that one object of a message has lost, and another has gained. */
import type { Schema } from "@pipit/codec";
import { unknownKey } from "@pipit/codec/internal";
import type { Finding, Writer } from "./finding.ts";
import { codecGraph, type PairedParts, pairedParts, validatorGraph } from "./paired-parts.ts";
import { possibleMove, without } from "./risks.ts";
import type { MessageSnapshot } from "./snapshot.ts";
import { namesOf } from "./validator-cases.ts";

/** The names of the fields at a path that both have, in the client's and the server's version. */
interface Fields {
  readonly path: string;
  readonly old: readonly string[];
  readonly now: readonly string[];
}

/** Warns of each field that may have moved. No check can tell that from a removal and an unrelated addition. */
export function movedFields(written: MessageSnapshot, read: MessageSnapshot, root: string, writer: Writer): Finding[] {
  const [old, now] = writer === "client" ? [written, read] : [read, written];
  const objects = fieldsByPath(old, now, root);
  const gainedAt = new Map<string, string>();
  for (const { path, old: before, now: after } of objects.toReversed())
    for (const name of without(after, before)) gainedAt.set(name, path);
  return objects.flatMap(({ path, old: before, now: after }) => {
    // If the field's object has also gained one, the check has reported a possible rename, or followed an alias.
    if (without(after, before).length > 0) return [];
    return without(before, after).flatMap((name) => {
      const target = gainedAt.get(name);
      return target === undefined ? [] : possibleMove(path, name, target.slice(target.indexOf(" ") + 1), writer);
    });
  });
}

function fieldsByPath(old: MessageSnapshot, now: MessageSnapshot, root: string): Fields[] {
  if (old.codec !== undefined && now.codec !== undefined)
    return fieldsOf(pairedParts(codecGraph(old.codec), codecGraph(now.codec), root), namesInCodec);
  if (old.validator === undefined || now.validator === undefined) return [];
  return fieldsOf(pairedParts(validatorGraph(old.validator), validatorGraph(now.validator), root), namesOf);
}

function fieldsOf<Part>(pairs: readonly PairedParts<Part>[], namesIn: (part: Part) => string[]): Fields[] {
  const names = (parts: readonly Part[]): string[] => [...new Set(parts.flatMap(namesIn))];
  return pairs.flatMap(({ path, parts: [old, now] }) =>
    old.length === 0 || now.length === 0 ? [] : { path, old: names(old), now: names(now) },
  );
}

function namesInCodec(part: Schema): string[] {
  if (typeof part === "string" || part.type !== "struct") return [];
  return part.fields.map(({ name }) => name).filter((name) => name !== unknownKey);
}
