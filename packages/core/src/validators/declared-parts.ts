// Tested in test/integration/validation/declared-types.test.ts.
import type { StandardSchemaV1 } from "@pipit/codec";
import { isInstance, readInput, setOwn, type ValidatorInput } from "@pipit/codec/internal";
import { type Fields, hasFields, isObject } from "../entities/objects.ts";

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
 * @param path the keys that lead to the value. The array changes after the call
 */
export type Visit = (value: unknown, parts: readonly Part[], path: readonly unknown[]) => unknown;

/** Visits the values of a message, and replaces them in place. Returns the message, or its replacement. */
export type Walk = (message: unknown, visit: Visit) => unknown;

/** A part of a validator. Recursive validators form cycles. */
export interface Part {
  readonly input: ValidatorInput;
  readonly isTarget: boolean;
  /** Whether the part takes any value. That value is left as it is, with everything inside it, also in a union. */
  readonly isSkipped: boolean;
  /** Whether this part, or one inside it, is a target. */
  hasTarget: boolean;
  readonly parents: Part[];
  readonly objects: ObjectPart[];
  readonly items: Part[];
}

interface ObjectPart {
  /** Each field's part, in a list of its own, so that a walk outside of unions allocates none. */
  readonly fields: ReadonlyMap<string, readonly [Part]>;
  /** The fields that have a target. */
  readonly visited: string[];
}

/** Ends the search in a validator whose getters create new schemas endlessly. Values in later parts are not visited. */
const maxParts = 2000;
/** Ends the walk through a reply that contains itself. */
const maxDepth = 512;

/** Plans a walk that enters only the objects that may have a target. Undefined if the validator has no target. */
export function planWalk(schema: StandardSchemaV1, visitor: Visitor): Walk | undefined {
  const parts = partsOf(schema, visitor);
  const withTarget = new Set(parts.filter(({ isTarget }) => isTarget));
  for (const part of withTarget) {
    part.hasTarget = true;
    for (const parent of part.parents) withTarget.add(parent);
  }
  for (const { fields, visited } of parts.flatMap(({ objects }) => objects))
    for (const [name, [field]] of fields) if (field.hasTarget) visited.push(name);
  const root = parts.slice(0, 1);
  return withTarget.size === 0 ? undefined : (message, visit) => walk(message, root, visit, []);
}

/** All parts of a validator, beginning with the outermost. */
function partsOf(schema: StandardSchemaV1, visitor: Visitor): Part[] {
  const parts = new Map<ValidatorInput, Part>();
  function partOf(given: ValidatorInput, parent?: Part): Part {
    const input = visitor.ignoresPreprocess ? (given.preprocessed ?? given) : given;
    let part = parts.get(input);
    if (part === undefined) {
      const isSkipped = input.types.includes("any");
      const isTarget = !isSkipped && visitor.isTarget(input);
      part = { input, isTarget, isSkipped, hasTarget: false, parents: [], objects: [], items: [] };
      parts.set(input, part);
    }
    if (parent !== undefined) part.parents.push(parent);
    return part;
  }
  partOf(readInput(schema));
  for (const [{ objects, items }, part] of parts) {
    if (parts.size > maxParts) break;
    if (part.isSkipped) continue;
    for (const item of items) part.items.push(partOf(item(), part));
    for (const read of objects) {
      const fields = new Map(Array.from(read(), ([name, field]) => [name, [partOf(field, part)] as const]));
      part.objects.push({ fields, visited: [] });
    }
  }
  return [...parts.values()];
}

function walk(given: unknown, parts: readonly Part[], visit: Visit, path: unknown[]): unknown {
  let isTarget = false;
  let hasTarget = false;
  for (const part of parts) {
    if (part.isSkipped) return given;
    isTarget ||= part.isTarget;
    hasTarget ||= part.hasTarget;
  }
  const value = isTarget ? visit(given, parts, path) : given;
  if (!hasTarget || !isObject(value) || path.length > maxDepth) return value;
  const only = parts.length === 1 ? parts[0] : undefined;
  const items = only?.items ?? parts.flatMap((part) => part.items);
  if (items.length > 0 && !hasFields(value)) walkItems(value, items, only !== undefined && isTuple(only), visit, path);
  else walkFields(value as Fields, only?.objects ?? parts.flatMap((part) => part.objects), items, visit, path);
  return value;
}

function walkMember(member: unknown, key: unknown, parts: readonly Part[], visit: Visit, path: unknown[]): unknown {
  path.push(key);
  const result = walk(member, parts, visit, path);
  path.pop();
  return result;
}

/** @param items the parts for the values of a record */
function walkFields(
  object: Fields,
  members: readonly ObjectPart[],
  items: readonly Part[],
  visit: Visit,
  path: unknown[],
): void {
  const matching = members.length < 2 ? members : members.filter((member) => hasTagsOf(member, object));
  const only = matching.length === 1 && items.length === 0 ? matching[0] : undefined;
  const names =
    only?.visited ??
    new Set([...matching.flatMap(({ visited }) => visited), ...(items.length === 0 ? [] : Object.keys(object))]);
  for (const name of names) {
    const field = readField(object, name);
    if (field === undefined) continue;
    const parts = only?.fields.get(name) ?? [...matching.flatMap(({ fields }) => fields.get(name) ?? []), ...items];
    const result = walkMember(field, name, parts, visit, path);
    if (!Object.is(result, field)) setOwn(object, name, result);
  }
}

function walkItems(list: object, items: readonly Part[], byPosition: boolean, visit: Visit, path: unknown[]): void {
  if (Array.isArray(list)) {
    for (let i = 0; i < list.length; i++) {
      const parts = byPosition ? [items[Math.min(i, items.length - 1)] as Part] : items;
      const result = walkMember(list[i], i, parts, visit, path);
      if (!Object.is(result, list[i])) list[i] = result;
    }
  } else if (isInstance(list, Map)) {
    for (const [key, item] of list) list.set(key, walkMember(item, key, items, visit, path));
  } else if (isInstance(list, Set)) {
    const results = Array.from(list, (item, i) => walkMember(item, i, items, visit, path));
    if (results.every((result) => list.has(result))) return;
    list.clear();
    for (const result of results) list.add(result);
  }
}

function isTuple({ input: { types } }: Part): boolean {
  return types.length === 1 && types[0] === "tuple";
}

/** Whether an object has the literal fields of a union's member, such as its `type`. */
function hasTagsOf({ fields }: ObjectPart, object: Fields): boolean {
  for (const [name, [{ input }]] of fields) {
    const tag = input.literals === undefined ? undefined : readField(object, name);
    if (typeof tag === "string" && input.literals?.includes(tag) !== true) return false;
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
