/** Pairs the parts of two versions of a message by the paths at which they are used, also those of shared types. */
import type { Schema } from "@pipit/codec";
import { childrenOf, fieldSegment } from "@pipit/codec/internal";
import { getOrInsert, type ValidatorSchema } from "@pipit/core/internal";
import { typesById } from "../contracts/schema-refs.ts";
import { subschemasOf, targetOf } from "./validator-cases.ts";

/** A type, and the children of its parts. A child with an empty segment describes the same value as its parent. */
export interface PartGraph<Part> {
  readonly root: Part;
  readonly childrenOf: (part: Part) => readonly (readonly [segment: string, child: Part])[];
}

/** The parts that each version has at one path: none if it lacks the path, and several for a union. */
export interface PairedParts<Part> {
  readonly path: string;
  readonly parts: readonly [first: readonly Part[], second: readonly Part[]];
}

export function validatorGraph(root: ValidatorSchema): PartGraph<ValidatorSchema> {
  return {
    root,
    childrenOf: (part) => [
      ...(part.$ref === undefined ? [] : [["", targetOf(part.$ref, root)] as const]),
      ...subschemasOf(part),
    ],
  };
}

export function codecGraph(root: Schema): PartGraph<Schema> {
  const types = typesById(root);
  return {
    root,
    childrenOf(part) {
      if (typeof part === "string") return [];
      if (part.type === "ref") return [["", types.get(part.id) ?? "any"]];
      if (part.type === "nullable") return [["", part.of]];
      if (part.type === "struct") return part.fields.map(({ name, of }) => [fieldSegment(name), of]);
      if (part.type === "union") return part.of.map(({ tag, of }) => [`(${tag})`, of]);
      return childrenOf(part).map((child, i) => [codecSegment(part.type, i), child]);
    },
  };
}

const segments: Readonly<Record<string, readonly string[]>> = {
  array: ["[]"],
  set: ["[]"],
  record: ["{}"],
  map: ["{key}", "{}"],
};

/** What a child of a codec's list, map or tuple adds to a path. */
export function codecSegment(type: string, index: number): string {
  return segments[type]?.[index] ?? `[${index}]`;
}

/** Lists each distinct pairing once, with the shortest path at which it occurs. */
export function pairedParts<Part>(first: PartGraph<Part>, second: PartGraph<Part>, root: string): PairedParts<Part>[] {
  const ids = new Map<Part, number>();
  const idOf = (part: Part): number => getOrInsert(ids, part, () => ids.size);
  const pairs = new Map<string, PairedParts<Part>>();
  const add = (path: string, firsts: readonly Part[] = [], seconds: readonly Part[] = []): void => {
    const parts = [withAlternatives(firsts, first), withAlternatives(seconds, second)] as const;
    const key = JSON.stringify(parts.map((list) => list.map(idOf).sort((a, b) => a - b)));
    if (!pairs.has(key)) pairs.set(key, { path, parts });
  };
  add(root, [first.root], [second.root]);
  // Iterating a Map also visits the entries that are added during the loop.
  for (const { path, parts } of pairs.values()) {
    const [firsts, seconds] = [childrenBySegment(parts[0], first), childrenBySegment(parts[1], second)];
    for (const segment of new Set([...firsts.keys(), ...seconds.keys()]))
      add(path + segment, firsts.get(segment), seconds.get(segment));
  }
  return [...pairs.values()];
}

function withAlternatives<Part>(parts: readonly Part[], graph: PartGraph<Part>): Part[] {
  const all = new Set(parts);
  for (const part of all) for (const [segment, child] of graph.childrenOf(part)) if (segment === "") all.add(child);
  return [...all];
}

function childrenBySegment<Part>(parts: readonly Part[], graph: PartGraph<Part>): Map<string, Part[]> {
  const children = new Map<string, Part[]>();
  for (const [segment, child] of parts.flatMap(graph.childrenOf))
    if (segment !== "") getOrInsert(children, segment, (): Part[] => []).push(child);
  return children;
}
