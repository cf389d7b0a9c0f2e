/**
 * Loads the code that `compileToSource` has saved. Its text must not change, so it neither counts colliding map keys nor
 * checks wide rows. It therefore hands a large request that may have those to the interpreter, which does both.
 */
import { chargeMemory, decodedSize } from "../bytes/decoded-size.ts";
import type { StructNode } from "../kinds/struct.ts";
import { isSmallIndex } from "../support/own-properties.ts";
import { needsRowCheck } from "../support/wide-rows.ts";
import type { Compiled, Factory } from "./compile.ts";
import type { Node } from "./node.ts";
import type { Plan } from "./plan.ts";

/** The machine words that saved code decodes of a request with costly keys: 1,600 map entries, or 1,000 structs. */
const maxWordsWithCostlyKeys = 8192;

/** Creates the encoder and decoder of a saved module. */
export function loadSavedCode(plan: Plan, create: Factory, externals: readonly unknown[]): Compiled {
  const nodes = new Set([plan.node]);
  for (const { children } of nodes) for (const child of children) nodes.add(child);
  const isCostly = [...nodes].some(hasCostlyKeys);
  if (!isCostly && ![...nodes].some(hasCheckedRows)) return create(externals);
  let wordsAtStart = Infinity;
  let stopBelow = -Infinity;
  const chargeOrBailOut = (words: number): void => {
    if (decodedSize.wordsLeft - words >= stopBelow) return chargeMemory(words);
    decodedSize.wordsLeft = wordsAtStart;
    throw new RangeError("The interpreter decodes this request");
  };
  const code = create(externals.map((value) => (value === chargeMemory ? chargeOrBailOut : value)));
  return {
    ...code,
    decode(bytes, view, start, end, views) {
      const { wordsLeft, largeBelow } = decodedSize;
      wordsAtStart = wordsLeft;
      stopBelow = largeBelow === 0 ? -Infinity : isCostly ? wordsLeft - maxWordsWithCostlyKeys : largeBelow;
      return code.decode(bytes, view, start, end, views);
    },
  };
}

/** Whether a type is a map whose keys may be colliding numbers, or a struct whose numeric names may take 12 kB. */
function hasCostlyKeys(node: Node): boolean {
  if (node.kind === "map") return !["string", "uuid", "bool"].includes((node.children[0] as Node).kind);
  const fields = fieldsOf(node);
  return fields.some(({ optional }) => optional) && fields.some(({ name }) => isSmallIndex(name));
}

function hasCheckedRows(node: Node): boolean {
  const fields = fieldsOf(node);
  return needsRowCheck(
    fields,
    fields.some(({ optional }) => optional),
  );
}

function fieldsOf(node: Node): StructNode["fields"] {
  return node.kind === "struct" ? (node as StructNode).fields : [];
}
