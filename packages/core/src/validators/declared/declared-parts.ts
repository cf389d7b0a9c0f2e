// Tested in test/integration/validation/declared-types.test.ts.
import type { StandardSchemaV1 } from "@pipit/codec";
import { isInstance, readInput, setOwn, type ValidatorInput } from "@pipit/codec/internal";
import { generationOf, type Lineage, weightOfCopy } from "../endless-schema.ts";
import { multipliesItself } from "../watch/kept-copies.ts";
import { type Fields, hasFields, isObject } from "../../support/objects.ts";

/** Which values of a message a {@link Walk} visits, by what their validator declares. */
export interface Visitor {
  /** Whether the values of a part of the validator are visited. Asked once for each part. */
  isTarget(input: ValidatorInput): boolean;
  /** Whether a function such as that of `z.preprocess` counts as passing its value on. If not, it takes any value. */
  readonly ignoresPreprocess: boolean;
}

/**
 * Returns the value that replaces a visited one.
 *
 * @param parts the parts of the validator that may get the value: several in a union
 * @param keys its first `depth` items lead to the value. The array changes after the call
 */
export type Visit = (value: unknown, parts: readonly WalkedPart[], keys: readonly unknown[], depth: number) => unknown;

/** Visits the values of a message, and replaces them in place. Returns the message, or its replacement. */
export type Walk = (message: unknown, visit: Visit) => unknown;

/** What a walk knows of a part of a validator. Recursive validators form cycles. */
export interface WalkedPart {
  readonly input: ValidatorInput;
  isTarget: boolean;
  /** Whether the part takes any value. That value is left as it is, with everything inside it, also in a union. */
  readonly isSkipped: boolean;
  /** Whether this part, or one inside it, is a target. */
  hasTarget: boolean;
  readonly parents: WalkedPart[];
  readonly objects: ObjectPart[];
  readonly items: WalkedPart[];
  readonly mapKeys: WalkedPart[];
}

interface ObjectPart {
  /** Each field's part, in a list of its own, so that a walk outside of unions allocates none. */
  readonly fields: ReadonlyMap<string, readonly [WalkedPart]>;
  /** The fields that have a target. */
  readonly visited: Member[];
}

/** A field's name, and the parts that may get its value. */
interface Member {
  readonly name: string;
  readonly parts: readonly WalkedPart[];
}

/** The state of one walk. Its keys are overwritten, since `push` and `pop` would take a third of the time. */
interface Walker {
  readonly visit: Visit;
  readonly keys: unknown[];
}

/**
 * Ends the search in a validator whose getters create new schemas endlessly. Only the parts of copies count
 * (endless-schema.ts), so a large validator is searched whole.
 */
const maxCopyWeight = 20_000;
/** A copy of Zod 4 takes up to 14 kB for each part, and to read one makes all copies of the next level. */
const maxCopyWeightIfMultiplying = 4000;
/** Lists that are nested deeper, without an object between them, count as copies. */
const maxNestedLists = 4;
/** Ends the walk through a reply that contains itself. */
const maxDepth = 512;

/** Plans a walk that enters only the objects that may have a target. Undefined if the validator has no target. */
export function planWalk(schema: StandardSchemaV1, visitor: Visitor): Walk | undefined {
  const parts = walkedPartsOf(schema, visitor);
  const withTarget = new Set(parts.filter(({ isTarget }) => isTarget));
  for (const part of withTarget) {
    part.hasTarget = true;
    for (const parent of part.parents) withTarget.add(parent);
  }
  for (const { fields, visited } of parts.flatMap(({ objects }) => objects))
    for (const [name, field] of fields) if (field[0].hasTarget) visited.push({ name, parts: field });
  const root = parts.slice(0, 1);
  return withTarget.size === 0 ? undefined : (message, visit) => walk(message, root, { visit, keys: [] }, 0);
}

/** All parts of a validator, beginning with the outermost. */
function walkedPartsOf(schema: StandardSchemaV1, visitor: Visitor): WalkedPart[] {
  const parts = new Map<ValidatorInput, WalkedPart>();
  const ways = new Map<WalkedPart, Omit<Lineage, "signature">>();
  function add(given: ValidatorInput, field: string, outer?: Lineage, parent?: WalkedPart): WalkedPart {
    const input = visitor.ignoresPreprocess ? (given.preprocessed ?? given) : given;
    let part = parts.get(input);
    if (part === undefined) {
      const isSkipped = input.types.includes("any");
      part = { input, isTarget: false, isSkipped, hasTarget: false, parents: [], objects: [], items: [], mapKeys: [] };
      parts.set(input, part);
      ways.set(part, { field, outer });
    }
    if (parent !== undefined) part.parents.push(parent);
    return part;
  }
  add(readInput(schema), "");
  const maxWeight = multipliesItself(schema) ? maxCopyWeightIfMultiplying : maxCopyWeight;
  let weight = 0;
  for (const [part, { field, outer }] of ways) {
    const { objects, items, mapKeys = [] } = part.input;
    // A visitor may read an object's fields, which makes further copies.
    if (part.isSkipped || (weight > maxWeight && objects.length > 0)) continue;
    part.isTarget = visitor.isTarget(part.input);
    if (weight > maxWeight || objects.length + items.length === 0) continue;
    const shapes = objects.map((read) => read());
    const names = shapes.flatMap((shape) => [...shape.keys()]);
    const isDeep = field.endsWith("[]".repeat(maxNestedLists));
    const lineage = { field, signature: names.length > 0 || isDeep ? names.join() : undefined, outer };
    weight += weightOfCopy(generationOf(lineage)) * (names.length + items.length + mapKeys.length);
    const addItem = (read: () => ValidatorInput): WalkedPart =>
      add(read(), isDeep ? field : `${field}[]`, lineage, part);
    for (const item of items) part.items.push(addItem(item));
    for (const key of mapKeys) part.mapKeys.push(addItem(key));
    for (const shape of shapes) {
      const fields = Array.from(shape, ([name, input]) => [name, [add(input, name, lineage, part)] as const] as const);
      part.objects.push({ fields: new Map(fields), visited: [] });
    }
  }
  return [...parts.values()];
}

function walk(given: unknown, parts: readonly WalkedPart[], walker: Walker, depth: number): unknown {
  const part = parts.length === 1 ? (parts[0] as WalkedPart) : unionOf(parts);
  if (part.isSkipped || !part.hasTarget) return given;
  const value = part.isTarget ? walker.visit(given, parts, walker.keys, depth) : given;
  if (!isObject(value) || depth > maxDepth) return value;
  const { objects, items, mapKeys } = part;
  if (mapKeys.length > 0 && isInstance(value, Map)) walkKeys(value, mapKeys, walker, depth);
  if (items.length > 0 && (Array.isArray(value) || !hasFields(value)))
    walkItems(value, items, parts.length === 1 && isTuple(parts[0] as WalkedPart), walker, depth);
  else if (objects.length === 1 && items.length === 0)
    walkFields(value as Fields, (objects[0] as ObjectPart).visited, walker, depth);
  else walkFields(value as Fields, fieldsToVisit(value as Fields, objects, items), walker, depth);
  return value;
}

/** Several members may lead to the same part. If it were listed for each, the work would double at every level of a message. */
function unionOf(parts: readonly WalkedPart[]): Omit<WalkedPart, "input" | "parents"> {
  return {
    isSkipped: parts.some(({ isSkipped }) => isSkipped),
    isTarget: parts.some(({ isTarget }) => isTarget),
    hasTarget: parts.some(({ hasTarget }) => hasTarget),
    objects: [...new Set(parts.flatMap(({ objects }) => objects))],
    items: [...new Set(parts.flatMap(({ items }) => items))],
    mapKeys: [...new Set(parts.flatMap(({ mapKeys }) => mapKeys))],
  };
}

function walkMember(
  member: unknown,
  key: unknown,
  parts: readonly WalkedPart[],
  walker: Walker,
  depth: number,
): unknown {
  walker.keys[depth] = key;
  return walk(member, parts, walker, depth + 1);
}

/**
 * Returns the fields that may have a target, of a record or an object in a union.
 *
 * @param items the parts for the values of a record
 */
function fieldsToVisit(object: Fields, objects: readonly ObjectPart[], items: readonly WalkedPart[]): Iterable<Member> {
  const matching = objects.length < 2 ? objects : objects.filter((member) => hasTagsOf(member, object));
  if (matching.length === 1 && items.length === 0) return (matching[0] as ObjectPart).visited;
  return mergedMembers(object, matching, items);
}

/** Makes one member at a time, since a list of them would take several times the memory of a large record. */
function* mergedMembers(
  object: Fields,
  objects: readonly ObjectPart[],
  items: readonly WalkedPart[],
): Generator<Member> {
  const memberOf = (name: string): Member => ({
    name,
    parts: objects.length === 0 ? items : [...objects.flatMap(({ fields }) => fields.get(name) ?? []), ...items],
  });
  const declared = new Set(objects.flatMap(({ visited }) => visited.map(({ name }) => name)));
  for (const name of declared) yield memberOf(name);
  if (items.length > 0) for (const name of Object.keys(object)) if (!declared.has(name)) yield memberOf(name);
}

function walkFields(object: Fields, members: Iterable<Member>, walker: Walker, depth: number): void {
  for (const { name, parts } of members) {
    const field = readField(object, name);
    if (field === undefined) continue;
    const result = walkMember(field, name, parts, walker, depth);
    if (!Object.is(result, field)) setOwn(object, name, result);
  }
}

function walkItems(
  list: object,
  items: readonly WalkedPart[],
  byPosition: boolean,
  walker: Walker,
  depth: number,
): void {
  if (Array.isArray(list)) {
    for (let i = 0; i < list.length; i++) {
      const parts = byPosition ? [items[Math.min(i, items.length - 1)] as WalkedPart] : items;
      const result = walkMember(list[i], i, parts, walker, depth);
      if (!Object.is(result, list[i])) list[i] = result;
    }
  } else if (isInstance(list, Map)) {
    for (const [key, item] of list) list.set(key, walkMember(item, key, items, walker, depth));
  } else if (isInstance(list, Set)) {
    const results = Array.from(list, (item, i) => walkMember(item, i, items, walker, depth));
    if (results.every((result) => list.has(result))) return;
    list.clear();
    for (const result of results) list.add(result);
  }
}

/** If two keys would become one, as 1 and 1n do, the validator gets the map as it was sent. */
function walkKeys(map: Map<unknown, unknown>, parts: readonly WalkedPart[], walker: Walker, depth: number): void {
  if (!parts.some(({ hasTarget }) => hasTarget)) return;
  const keys = Array.from(map.keys(), (key) => walkMember(key, key, parts, walker, depth));
  if (keys.every((key) => map.has(key)) || new Set(keys).size < map.size) return;
  const items = [...map.values()];
  map.clear();
  for (const [i, key] of keys.entries()) map.set(key, items[i]);
}

function isTuple({ input: { types } }: WalkedPart): boolean {
  return types.length === 1 && types[0] === "tuple";
}

/** Whether an object has the literal fields of a union's member, such as its `type`. */
function hasTagsOf({ fields }: ObjectPart, object: Fields): boolean {
  for (const [name, [{ input }]] of fields) {
    const { literals, types, hasFallback } = input;
    if (literals === undefined || hasFallback === true) continue;
    const tag = readField(object, name);
    // A number may still be converted to a bigint.
    const isFinal =
      typeof tag === "number" ? !types.includes("bigint") : typeof tag === "string" || typeof tag === "boolean";
    if (isFinal && !literals.includes(tag)) return false;
  }
  return true;
}

/** A reply's getter may throw. The validator reports that, if it reads the field too. */
function readField(object: Fields, name: string): unknown {
  try {
    return object[name];
  } catch {
    return undefined;
  }
}
