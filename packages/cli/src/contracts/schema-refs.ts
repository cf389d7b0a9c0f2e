import { childrenOf } from "@pipit/codec/internal";
import type { Schema } from "@pipit/codec";

/** A type that is not a leaf. */
export type Composite = Exclude<Schema, string>;

/** The parts of `root` that a `ref` can refer to. */
export function typesById(root: Schema): ReadonlyMap<number | undefined, Composite> {
  const byId = new Map<number | undefined, Composite>();
  const collect = (part: Schema): void => {
    if (typeof part === "object" && part.type !== "ref") byId.set(part.id, part);
    childrenOf(part).forEach(collect);
  };
  collect(root);
  return byId;
}
