import { toCodecError } from "../bytes/fault.ts";
import type { Node } from "../engine/node.ts";
import { planOf } from "../engine/plan.ts";
import { type HasDef, hasDeclaration, writerDef } from "./reader-of.ts";
import { resolve } from "./resolve.ts";
import type { Schema } from "../engine/schema.ts";

/** The result of {@link diff}. */
export interface SchemaDiff {
  /** Whether the reader can read everything that the writer may write. */
  readonly compatible: boolean;
  /** Incompatible differences, such as `orders[].price: writer has string, reader wants f64`. */
  readonly problems: readonly string[];
  /** Differences that the reader can handle: fields that it ignores or fills in, widened numbers, changed names. */
  readonly notes: readonly string[];
}

/**
 * Lists the differences between a writer's and a reader's schema. `readerOf` throws exactly when they are incompatible.
 *
 * @throws CodecError `schema` when an argument is neither a schema nor a codec
 */
export function diff(writer: Schema | HasDef, reader: Schema | HasDef): SchemaDiff {
  try {
    const { problems, notes } = resolve(nodeOf(writer), nodeOf(reader));
    return { compatible: problems.length === 0, problems, notes };
  } catch (error) {
    throw toCodecError(error);
  }
}

function nodeOf(side: Schema | HasDef): Node {
  return planOf(hasDeclaration(side) ? side["~def"] : writerDef(side)).node;
}
