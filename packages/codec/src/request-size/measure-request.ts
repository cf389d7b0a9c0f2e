// Tested in test/integration/validation/request-values.test.ts.
import type { StandardSchemaV1 } from "../engine/types.ts";
import { isSmallIndex, mayBeIndex } from "../support/own-properties.ts";
import { type Layout, type Position, rootOf } from "./positions.ts";

/** What one walk over a decoded request finds out before its validator runs. */
export interface RequestSize {
  /** The count that `limits.maxRequestValues` limits. Counting stops soon after the limit. */
  readonly values: number;
  /** The objects and lists, including the request itself. */
  readonly objects: number;
  /** Whether the request could have so many issues that its validation must stop at the first ones. */
  readonly isLarge: boolean;
  /** Whether an object has a property that is `undefined`. */
  readonly hasUndefined: boolean;
}

/** A request with more fields and items is large. An object counts as ten, since it may have an issue for each field. */
const maxSmallWeight = 10_000;
const weightOfObject = 10;
/** A request is also large if its schema's fields and unions could make this many issues of it. */
const maxSmallIssues = 20_000;

/** A copy of an issue takes as much memory as this many keys of its path, on average over the levels. */
const keysPerCopy = 40;
/** An issue holds its path. So where issues are collected, a value counts once more for this many levels around it. */
const levelsPerValue = 16;
/** A validator's copy of `{ 1000: 0 }` takes 12 kB. So an object counts once more for this much of its highest numeric key. */
const indexesPerValue = 128;

/**
 * Measures a decoded request for the schemas that will validate it. With several, the highest count applies.
 *
 * @param maxValues the count at which to stop
 */
export function measureRequest(schemas: readonly StandardSchemaV1[], request: unknown, maxValues: number): RequestSize {
  const size = { values: 0, objects: 0, isLarge: false, hasUndefined: false };
  for (const schema of schemas) {
    const walk = new Walk(maxValues);
    walk.visit(request, rootOf(schema), 0);
    size.values = Math.max(size.values, walk.values);
    size.objects = Math.max(size.objects, walk.objects);
    size.isLarge ||= walk.isLarge;
    size.hasUndefined ||= walk.hasUndefined;
  }
  return size;
}

/** Every validated request takes this walk, so it reads each value once, and allocates nothing. */
class Walk implements RequestSize {
  values = 0;
  objects = 0;
  hasUndefined = false;
  readonly #maxValues: number;
  /** The fields and items. */
  #members = 0;
  #issues = 0;
  #pathCost = 0;

  constructor(maxValues: number) {
    this.#maxValues = maxValues;
  }

  get isLarge(): boolean {
    return (
      this.#members + (weightOfObject - 1) * (this.objects - 1) > maxSmallWeight ||
      this.#issues > maxSmallIssues ||
      this.#pathCost > maxSmallWeight * pathCostAt(levelsPerValue)
    );
  }

  /** Counts a value with everything inside it. The decoders bound the depth. */
  visit(value: unknown, position: Position, depth: number): void {
    if (typeof value !== "object" || value === null) {
      this.values += factorAt(position, depth) * position.primitiveValues;
      return;
    }
    const layout = position.layoutOf(value);
    const inner = depth + 1;
    this.values += factorAt(position, depth) * position.values;
    this.objects++;
    this.#issues += layout.maxIssues;
    this.#pathCost += (weightOfObject - 1) * pathCostAt(depth);
    let omitted = layout.omittedValues;
    if (Array.isArray(value)) omitted -= this.#visitList(value, layout, inner);
    else if (value instanceof Map || value instanceof Set) this.#visitCollection(value, layout, inner);
    else if (!ArrayBuffer.isView(value)) omitted -= this.#visitFields(value as Record<string, unknown>, layout, inner);
    else if (layout.countsBytes) this.#visitBytes(value, layout, inner);
    this.values += factorAt(position, inner) * omitted;
  }

  /** Returns what the fields that are present would count if they were omitted. */
  #visitFields(object: Readonly<Record<string, unknown>>, layout: Layout, depth: number): number {
    const { fields, item } = layout;
    const isPlain = layout.isPlain && depth < levelsPerValue;
    let count = 0;
    let present = 0;
    let mayHaveIndex = true;
    let highestIndex = 0;
    // `Object.values` would take longer than Zod's validation.
    for (const key in object) {
      const value = object[key];
      count++;
      // Numeric keys come first, in ascending order.
      if (mayHaveIndex && (mayHaveIndex = mayBeIndex(key)) && isSmallIndex(key))
        highestIndex = Math.max(highestIndex, Number(key));
      if (value === undefined) this.hasUndefined = true;
      if (isPlain && typeof value !== "object") {
        this.values++;
        continue;
      }
      if (this.values > this.#maxValues) break;
      const field = fields.get(key);
      // A validator gets a default for an undefined field too.
      if (field !== undefined && value === undefined && field.omittedValues >= 1) continue;
      if (field !== undefined && value !== undefined) present += field.omittedValues;
      this.visit(value, field?.position ?? item, depth);
    }
    this.values += Math.floor(highestIndex / indexesPerValue);
    this.#countMembers(count, fields.size === 0 ? item.width : 0, depth);
    return present;
  }

  /** Returns what the fixed items of a tuple that are present would count if they were omitted. */
  #visitList(list: readonly unknown[], layout: Layout, depth: number): number {
    const { fields, item } = layout;
    const isPlain = layout.isPlain && depth < levelsPerValue;
    let present = 0;
    for (let i = 0; i < list.length && this.values <= this.#maxValues; i++) {
      const value = list[i];
      if (isPlain && typeof value !== "object") {
        this.values++;
        continue;
      }
      const field = i < fields.size ? fields.get(String(i)) : undefined;
      present += field?.omittedValues ?? 0;
      this.visit(value, field?.position ?? item, depth);
    }
    this.#countMembers(list.length, item.width, depth);
    return present;
  }

  #visitCollection(collection: Map<unknown, unknown> | Set<unknown>, { item, key }: Layout, depth: number): void {
    const isMap = collection instanceof Map;
    for (const [one, value] of collection.entries()) {
      if (this.values > this.#maxValues) break;
      if (isMap) this.visit(one, key, depth);
      this.visit(value, item, depth);
    }
    // The entry of a map weighs as much as a list of two.
    this.#countMembers(collection.size * (isMap ? weightOfObject + 2 : 1), 0, depth);
    this.#issues += collection.size * item.width;
  }

  #visitBytes({ byteLength }: ArrayBufferView, { item }: Layout, depth: number): void {
    this.values += byteLength * item.primitiveValues;
    this.#countMembers(byteLength, item.width, depth);
  }

  #countMembers(count: number, issuesOfEach: number, depth: number): void {
    this.#members += count;
    this.#issues += count * issuesOfEach;
    this.#pathCost += count * pathCostAt(depth);
  }
}

function factorAt({ collects }: Position, depth: number): number {
  return collects ? 1 + Math.floor(depth / levelsPerValue) : 1;
}

/** In a recursive schema, Zod 4.6 copies each issue with its path at each level, so a few deep values can take gigabytes. */
function pathCostAt(depth: number): number {
  return depth * (depth + keysPerCopy);
}
