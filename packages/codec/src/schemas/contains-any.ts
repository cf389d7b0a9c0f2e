import { childrenOf, type TypeGraph, typeGraphOf } from "../engine/schema.ts";

const containsAnyByType = /* @__PURE__ */ new WeakMap<object, boolean>();

/** Whether a message type is or contains `any`. A Standard Schema counts as `any`, and so does `undefined`. Cached. */
export function containsAny(source: unknown): boolean {
  const key = source ?? containsAnyByType;
  if (!containsAnyByType.has(key)) {
    const graph = typeGraphOf(source);
    containsAnyByType.set(key, graph === undefined || graphContainsAny(graph));
  }
  return containsAnyByType.get(key) as boolean;
}

/** Whether the type of a codec is or contains `any`. */
export function graphContainsAny({ schema, declarations }: TypeGraph): boolean {
  return schema === "any" || [...declarations.keys()].some((type) => childrenOf(type).includes("any"));
}
