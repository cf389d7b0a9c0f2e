/**
 * Loads the code that `compileToSource` has saved. Its text must not change, so it neither counts colliding map keys nor
 * checks wide rows. It therefore hands a large request that may have those to the interpreter, which does both.
 */
import { minKeys } from "../bytes/colliding-keys.ts";
import { chargeMemory, decodedSize, entryWords } from "../bytes/decoded-size.ts";
import { isSmallIndex } from "../support/own-properties.ts";
import { maxExtensibleFields, needsRowCheck } from "../support/wide-rows.ts";
import type { Compiled, Factory } from "./compile.ts";
import type { Node } from "./node.ts";
import { nodesOf, type Plan } from "./plan.ts";
import { decimalCheckOf } from "./saved-decimals.ts";

/** The machine words that saved code decodes of a request with costly keys: 1,600 map entries, or 1,000 structs. */
const maxWordsWithCostlyKeys = 8192;

/** Creates the encoder and decoder of a saved module. */
export function loadSavedCode(plan: Plan, create: Factory, externals: readonly unknown[]): Compiled {
  const nodes = nodesOf(plan.node);
  const code = withRequestLimits(nodes, create, externals);
  const hasValidDecimals = decimalCheckOf(plan.node, nodes);
  if (hasValidDecimals === undefined) return code;
  return {
    ...code,
    decode(bytes, view, start, end, views) {
      const { wordsLeft } = decodedSize;
      const value = code.decode(bytes, view, start, end, views);
      if (hasValidDecimals(value)) return value;
      decodedSize.wordsLeft = wordsLeft;
      throw new RangeError("The interpreter decodes this message");
    },
  };
}

/** Creates code that bails out of a large request with costly keys or rows. */
function withRequestLimits(nodes: ReadonlySet<Node>, create: Factory, externals: readonly unknown[]): Compiled {
  let minCostlyCharge = Infinity;
  for (const node of nodes) minCostlyCharge = Math.min(minCostlyCharge, minCostlyChargeOf(node));
  if (minCostlyCharge === Infinity && ![...nodes].some(hasCheckedRows)) return create(externals);
  let wordsAtStart = Infinity;
  let costlyWords = 0;
  const chargeOrBailOut = (words: number): void => {
    if (words >= minCostlyCharge) costlyWords += words;
    const { wordsLeft, largeBelow } = decodedSize;
    const isLarge = costlyWords > maxWordsWithCostlyKeys || wordsLeft - words < largeBelow;
    if (!isLarge || largeBelow === 0) return chargeMemory(words);
    decodedSize.wordsLeft = wordsAtStart;
    throw new RangeError("The interpreter decodes this request");
  };
  const code = create(externals.map((value) => (value === chargeMemory ? chargeOrBailOut : value)));
  return {
    ...code,
    decode(bytes, view, start, end, views) {
      wordsAtStart = decodedSize.wordsLeft;
      costlyWords = 0;
      return code.decode(bytes, view, start, end, views);
    },
  };
}

/**
 * The fewest machine words that are charged at once for a value with costly keys: a long map whose keys may be colliding
 * numbers, or a struct whose numeric names may take 12 kB. `Infinity` for any other type.
 */
function minCostlyChargeOf(node: Node): number {
  if (node.kind === "map") {
    const { kind } = node.children[0] as Node;
    return ["string", "uuid", "bool", "enumeration"].includes(kind) ? Infinity : minKeys * entryWords;
  }
  const fields = fieldsOf(node);
  return fields.some(({ optional }) => optional) && fields.some(({ name }) => isSmallIndex(name)) ? 0 : Infinity;
}

function hasCheckedRows(node: Node): boolean {
  const fields = fieldsOf(node);
  // Saved code has plain object literals, of which wide ones become hash tables.
  const mayVary = fields.some(({ optional }) => optional);
  return fields.length > maxExtensibleFields || needsRowCheck(fields, mayVary);
}

/** The part of a struct's node that matters here. The engine does not import the kinds. */
interface StructNode extends Node {
  readonly fields: readonly { readonly name: string; readonly optional: boolean }[];
}

function fieldsOf(node: Node): StructNode["fields"] {
  return node.kind === "struct" ? (node as StructNode).fields : [];
}
