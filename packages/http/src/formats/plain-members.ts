/*
 * Decides which part of a validator gets a value of plain JSON. Converting must never change a request that is valid as
 * it is, so a value is followed into a part only if no other part could accept it.
 */
// Tested in packages/http/test/plain-requests.test.ts.
import { coerces, discriminatorOf, fallbackOf, type Part, type ReadPart } from "@pipit/core/internal";

/** Ends a search in a validator whose getters create new schemas without end. */
export const maxSearchedParts = 1000;

/** Whether a part only passes its value on to its content. */
export function isWrapper({ kind }: Part): boolean {
  return /^(?:(?:non_?)?(?:optional|nullable|nullish)|default|prefault|readonly|catch|pipe|lazy)$/.test(kind);
}

/** Whether a part may accept a value that its type or its content rejects. */
export function stopsConversion(part: Part): boolean {
  // An intersection ignores the keys that only one of its sides rejects.
  if (part.kind === "intersection" || (part.kind === "record" && part.isLoose)) return true;
  return coerces(part) || fallbackOf(part) !== undefined;
}

/** Chooses among the members of a union. */
export interface UnionSelector {
  /** Returns the only member that could accept a value, if there is just one. */
  readonly select: (json: string | object) => unknown;
  /** The members that some value selects. */
  readonly selectable: readonly unknown[];
}

/** A member of a union, with all parts that get the same value: itself, and the contents of wrappers and unions. */
interface Member {
  readonly schema: unknown;
  readonly parts: readonly Part[];
}

/** The members of a union by the value of one field. A value that several members share selects none. */
interface TagIndex {
  readonly key: string;
  readonly members: ReadonlyMap<unknown, unknown>;
}

/** Selects a member by the value's type in JSON, and among several objects by a field with a literal. */
export function unionSelector(union: Part, read: ReadPart): UnionSelector {
  const members = union.inner().map((schema) => ({ schema, parts: sameValueParts(schema, read) }));
  const takersOf = (type: string): Member[] => members.filter(({ parts }) => parts.some((part) => mayTake(part, type)));
  const sole = ([first, second]: Member[]): unknown => (second === undefined ? first?.schema : undefined);
  const objects = takersOf("object");
  const [text, array, object] = [sole(takersOf("string")), sole(takersOf("array")), sole(objects)];
  const index = object === undefined ? indexByTag(objects, discriminatorOf(union), read) : undefined;
  return {
    select(json) {
      if (typeof json === "string") return text;
      if (Array.isArray(json)) return array;
      return object ?? index?.members.get((json as Readonly<Record<string, unknown>>)[index.key]);
    },
    selectable: [text, array, object, ...(index?.members.values() ?? [])],
  };
}

function sameValueParts(root: unknown, read: ReadPart): Part[] {
  const schemas = new Set([root]);
  const parts: Part[] = [];
  for (const schema of schemas) {
    const part = read(schema);
    // What is not searched may accept any value.
    if (parts.length > maxSearchedParts) return [...parts, { ...part, kind: "any", literals: undefined }];
    parts.push(part);
    if (passesOn(part)) for (const inner of part.inner()) schemas.add(inner);
  }
  return parts;
}

function passesOn(part: Part): boolean {
  return isWrapper(part) || part.kind === "union";
}

/** Whether a part itself may accept a `string`, `array` or `object` of JSON. One of an unknown kind may accept any. */
function mayTake(part: Part, type: string): boolean {
  const { kind, literals } = part;
  if (stopsConversion(part)) return true;
  if (literals !== undefined) return type === "string" && literals.some((literal) => typeof literal === "string");
  // The server parses the text of a Temporal class.
  if (/^(?:string|template_literal|date|bigint|instance)$/.test(kind)) return type === "string";
  if (kind === "array" || kind === "tuple") return type === "array";
  if (kind === "object" || kind === "record") return type === "object";
  return !passesOn(part) && !/^(?:number|nan|boolean|undefined|void|never|set|map|file|blob)$/.test(kind);
}

/** Indexes objects by their union's discriminator, or else by the first field whose literals select one of them. */
function indexByTag(
  objects: readonly Member[],
  discriminator: string | undefined,
  read: ReadPart,
): TagIndex | undefined {
  const firstFields = objects[0]?.parts.find(({ fields }) => fields)?.fields?.() ?? {};
  for (const key of discriminator === undefined ? Object.keys(firstFields) : [discriminator]) {
    const tags = objects.map(({ parts }) => tagsOf(parts, key, read));
    // A union with a discriminator tries no member for another tag, even if that member has a fallback.
    if (tags.some(({ values, isOpen }) => isOpen && (discriminator === undefined || values.size === 0))) continue;
    const members = new Map<unknown, unknown>();
    for (const [i, { values }] of tags.entries())
      for (const value of values) members.set(value, members.has(value) ? undefined : objects[i]?.schema);
    if ([...members.values()].some(Boolean)) return { key, members };
  }
  return undefined;
}

/** The values that a member lists for one field, and whether it may also accept an object with another value there. */
function tagsOf(parts: readonly Part[], key: string, read: ReadPart): { values: Set<unknown>; isOpen: boolean } {
  const values = new Set<unknown>();
  let isOpen = parts.some(stopsConversion);
  for (const part of parts.filter((each) => !passesOn(each) && mayTake(each, "object"))) {
    const fields = part.fields?.() ?? {};
    isOpen ||= !Object.hasOwn(fields, key);
    for (const tag of Object.hasOwn(fields, key) ? sameValueParts(fields[key], read) : []) {
      for (const literal of tag.literals ?? []) values.add(literal);
      if (/^(?:optional|nullish|default|prefault|undefined)$/.test(tag.kind)) values.add(undefined);
      if (/^(?:nullable|nullish)$/.test(tag.kind)) values.add(null);
      isOpen ||= stopsConversion(tag) || !(passesOn(tag) || tag.literals || tag.kind === "undefined");
    }
  }
  return { values, isOpen };
}
