// Tested in test/integration/validation/request-values.test.ts.
import type { StandardSchemaV1 } from "@pipit/codec";
import { isSmallIndex, mayBeIndex } from "@pipit/codec/internal";
import { keptPartsOf, TooManyParts } from "./kept-parts.ts";
import { type Layout, Outline, type Position } from "./positions.ts";

/** What one walk over a decoded request finds out before its validator runs. */
export interface RequestSize {
  /** The count that `limits.maxRequestValues` limits. Beyond the limit, no further object is visited. */
  readonly values: number;
  /** The part of {@link values} in lists and recursions whose items may wait. Each can hold a promise meanwhile. */
  readonly waitingValues: number;
  /** The objects and lists, including the request itself. */
  readonly objects: number;
  /** Whether the request could have so many issues that its validation must stop at the first ones. */
  readonly isLarge: boolean;
  /** Whether an object has a property that is `undefined`. */
  readonly hasUndefined: boolean;
  /** Whether the request holds bytes, or another typed array. */
  readonly hasBytes: boolean;
  /** The limit on the parts that its schema keeps, if the request would exceed it. The counts are then incomplete. */
  readonly exceededParts?: number;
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
/** The characters of an undeclared key that count as a level, if issues quote it. An escaped one takes up to 12 bytes. */
const charactersPerLevel = 8;
/** A validator's copy of `{ 1000: 0 }` takes 12 kB. So an object counts once more for this much of its highest numeric key. */
const indexesPerValue = 128;

/**
 * Measures a decoded request for the schemas that will validate it. With several, the highest count applies.
 *
 * @param maxValues the count at which to stop
 * @param heapBytes the heap limit of the process
 */
export function measureRequest(
  schemas: readonly StandardSchemaV1[],
  request: unknown,
  maxValues: number,
  heapBytes: number,
): RequestSize {
  const size = { values: 0, waitingValues: 0, objects: 0, isLarge: false, hasUndefined: false, hasBytes: false };
  for (const schema of schemas) {
    let walk: RequestSize;
    try {
      walk = measureFor(schema, request, maxValues, heapBytes);
    } catch (error) {
      if (!(error instanceof TooManyParts)) throw error;
      outlines.delete(schema);
      return { ...size, isLarge: true, exceededParts: error.maxParts };
    }
    size.values = Math.max(size.values, walk.values);
    size.waitingValues = Math.max(size.waitingValues, walk.waitingValues);
    size.objects = Math.max(size.objects, walk.objects);
    size.isLarge ||= walk.isLarge;
    size.hasUndefined ||= walk.hasUndefined;
    size.hasBytes ||= walk.hasBytes;
  }
  return size;
}

const outlines = /* @__PURE__ */ new WeakMap<StandardSchemaV1, Outline>();

function measureFor(schema: StandardSchemaV1, request: unknown, maxValues: number, heapBytes: number): RequestSize {
  const kept = outlines.get(schema);
  const outline = kept ?? new Outline(schema, keptPartsOf(schema, heapBytes));
  const walk = new Walk(maxValues);
  walk.visit(request, outline.root, 0);
  if (!outline.isFull) {
    if (kept === undefined) outlines.set(schema, outline);
    return walk;
  }
  // What earlier requests have read into the outline must not change the count of this one.
  outlines.delete(schema);
  if (kept !== undefined) return measureFor(schema, request, maxValues, heapBytes);
  // The validator would make and keep the parts that were left unread.
  if (outline.keptParts !== undefined && outline.keptParts.count > 0)
    throw new TooManyParts(outline.keptParts.maxParts);
  return walk;
}

/** Every validated request takes this walk, so it reads each value once, and allocates nothing. */
class Walk implements RequestSize {
  values = 0;
  waitingValues = 0;
  objects = 0;
  hasUndefined = false;
  hasBytes = false;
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
    if (typeof value === "object" && value !== null) this.#visitObject(value, position, depth);
    else this.values += factorAt(position, depth) * position.primitiveValues;
  }

  #visitObject(object: object, position: Position, depth: number): void {
    const layout = position.layoutOf(object);
    const { values, waitingValues } = this;
    this.values += factorAt(position, depth) * position.values;
    this.objects++;
    this.#issues += layout.maxIssues;
    this.#pathCost += (weightOfObject - 1) * pathCostAt(depth);
    const inner = depth + 1;
    // A field that is present takes back what it counts as an omitted one.
    let direct = layout.omittedValues;
    if (Array.isArray(object)) direct += this.#visitList(object, layout, inner);
    else if (object instanceof Map || object instanceof Set) this.#visitCollection(object, layout, inner);
    else if (!ArrayBuffer.isView(object)) direct += this.#visitFields(object as Record<string, unknown>, layout, inner);
    else this.#visitBytes(object, layout, inner);
    this.values += factorAt(layout, inner) * direct;
    if (layout.waits) this.waitingValues = waitingValues + this.values - values;
  }

  /** Returns what the fields count that are no objects, less what all would count if they were omitted. */
  #visitFields(object: Readonly<Record<string, unknown>>, layout: Layout, depth: number): number {
    const { fields, fieldsByName, item } = layout;
    let count = 0;
    let direct = 0;
    // `Object.values` would take longer than Zod's validation.
    for (const key in object) {
      const value = object[key];
      let field = count < fields.length ? fields[count] : undefined;
      if (field?.name !== key) field = fields.length === 0 ? undefined : fieldsByName.get(key);
      if (field === undefined) direct += layout.keyValues;
      // Numeric keys come first.
      if (count++ === 0 && mayBeIndex(key)) this.values += Math.floor(highestSmallIndexOf(object) / indexesPerValue);
      if (typeof value === "object" && value !== null) {
        if (this.values > this.#maxValues) break;
        if (field === undefined) this.#visitObject(value, item, layout.quotesKeys ? depth + levelsOf(key) : depth);
        else {
          this.#visitObject(value, field.position, depth);
          direct -= field.omittedValues;
        }
      } else if (value === undefined) {
        this.hasUndefined = true;
        // The validator treats the field as omitted, and an omitted field may count for less than a value.
        if (field === undefined || field.omittedValues < 1) direct += field?.primitiveValues ?? item.primitiveValues;
      } else direct += field === undefined ? item.primitiveValues : field.primitiveValues - field.omittedValues;
    }
    this.#countMembers(count, fields.length === 0 ? item.width : 0, depth);
    return direct;
  }

  /** Like {@link #visitFields}. The fields of a list are the fixed items of a tuple. */
  #visitList(list: readonly unknown[], layout: Layout, depth: number): number {
    const { fields, fieldsByName, item } = layout;
    const { primitiveValues } = item;
    let direct = 0;
    for (let i = 0; i < list.length; i++) {
      const value = list[i];
      const field = i < fields.length ? fieldsByName.get(String(i)) : undefined;
      if (typeof value === "object" && value !== null) {
        if (this.values > this.#maxValues) break;
        this.#visitObject(value, field?.position ?? item, depth);
      } else direct += field === undefined ? primitiveValues : field.primitiveValues;
      if (field !== undefined) direct -= field.omittedValues;
    }
    this.#countMembers(list.length, item.width, depth);
    return direct;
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

  #visitBytes({ byteLength }: ArrayBufferView, { item, byteValues }: Layout, depth: number): void {
    this.hasBytes = true;
    if (byteValues === 0) return;
    this.values += byteLength * byteValues;
    this.#countMembers(byteLength, item.width, depth);
  }

  #countMembers(count: number, issuesOfEach: number, depth: number): void {
    this.#members += count;
    this.#issues += count * issuesOfEach;
    this.#pathCost += count * pathCostAt(depth);
  }
}

function factorAt(place: Position | Layout, depth: number): number {
  return depth >= levelsPerValue && place.collects ? 1 + Math.floor(depth / levelsPerValue) : 1;
}

function levelsOf(key: string): number {
  return Math.floor(key.length / charactersPerLevel);
}

function highestSmallIndexOf(object: object): number {
  let highest = 0;
  for (const key in object) {
    if (!mayBeIndex(key)) break;
    if (isSmallIndex(key)) highest = Math.max(highest, Number(key));
  }
  return highest;
}

/** In a recursive schema, Zod 4.6 copies each issue with its path at each level, so a few deep values can take gigabytes. */
function pathCostAt(depth: number): number {
  return depth * (depth + keysPerCopy);
}
