/*
 * Says how much a value counts at each position of a request. docs/limits.md states the same rules for users.
 *
 * Zod 4 and Valibot stop at the first issues of a large request, so only their defaults add to the count. Other
 * validators, and lists whose items may wait, *collect* every issue and promise. There, the count includes what the
 * schema makes of a value: its omitted fields, the members of its union, and its checks.
 */
import type { StandardSchemaV1 } from "../engine/types.ts";
import { type Part, readerOfSchema, type SchemaReader } from "./read-schema.ts";

/** What a default counts where nothing is collected. It takes about a tenth of the memory of an issue. */
const valuesPerDefault = 1 / 8;
/** What a value counts for each refinement. One that waits takes 2 kB, and its function needs room too. */
const valuesPerRefinement = 1.5;
/** The built-in checks of one value whose issues count as a further value. */
const checksPerValue = 4;
/** How many levels of defaults inside defaults are counted. */
const maxDefaultDepth = 4;
/** Ends each search in an endless schema. */
const maxParts = 1000;
/** Bounds the memory of an endless schema's positions. Further ones are treated as unknown. */
const maxPositions = 10_000;

/** A declared field of an object, or a fixed item of a tuple. */
export interface Field {
  readonly name: string;
  readonly position: Position;
  /** What the field counts if it is no object. */
  readonly primitiveValues: number;
  /** What the field counts if the request omits it. */
  readonly omittedValues: number;
}

/** What a position expects of an object or list. */
export interface Layout {
  /** In the schema's order, which is usually that of the request. */
  readonly fields: readonly Field[];
  readonly fieldsByName: ReadonlyMap<string, Field>;
  /** The position of items, and of undeclared fields. */
  readonly item: Position;
  /** The position of a `Map`'s keys. */
  readonly key: Position;
  /** Whether the validator keeps every issue and promise of the fields and items. */
  readonly collects: boolean;
  /** What the key of a record, or of another field that is not declared, counts beside its value. */
  readonly keyValues: number;
  /** What all fields count together if the request omits them. */
  readonly omittedValues: number;
  /** About how many issues the fields can have if the validator is not stopped. */
  readonly maxIssues: number;
  /** Whether each element of a typed array counts. */
  readonly countsBytes: boolean;
}

/** The union of a position whose member depends on a field of the value. */
interface Choice {
  readonly discriminator: string;
  readonly byTag: ReadonlyMap<unknown, Position>;
  /** The position of a value with any other tag. */
  readonly otherwise: Position;
}

/** The schemas that apply to one position of a request, such as `$.rows[*].price`. Everything is computed on first use. */
export class Position {
  /** Whether the validator keeps every issue and promise of the values here. */
  readonly collects: boolean;
  /** About how many issues a value can have, without those of its fields and items. */
  readonly width: number;
  /** What a value counts, without its fields and items. */
  readonly values: number;
  readonly #outline: Outline;
  readonly #schemas: readonly unknown[];
  /** The discriminated unions whose member has been selected. */
  readonly #decided: readonly Part[];
  #primitiveValues: number | undefined;
  #layout: Layout | undefined;
  #choice: Choice | null | undefined;

  constructor(outline: Outline, schemas: readonly unknown[], collects: boolean, decided: readonly Part[] = []) {
    this.#outline = outline;
    this.#schemas = schemas;
    this.#decided = decided;
    this.collects = collects;
    this.width = Math.max(
      1,
      sum(schemas, (schema) => outline.widthOf(schema)),
    );
    this.values = collects ? this.width : 1;
  }

  /** What a value that is no object counts. The schema may replace it with an object that gets defaults. */
  get primitiveValues(): number {
    return (this.#primitiveValues ??= this.values + sum(this.#schemas, (one) => this.#innerDefaults(one, 1)));
  }

  /** Returns what the position expects of this object or list. */
  layoutOf(value: object): Layout {
    const choice = this.#choice === undefined ? (this.#choice = this.#createChoice()) : this.#choice;
    if (choice === null) return (this.#layout ??= this.#createLayout());
    const tag = (value as Readonly<Record<string, unknown>>)[choice.discriminator];
    return (choice.byTag.get(tag) ?? choice.otherwise).layoutOf(value);
  }

  #createChoice(): Choice | null {
    const outline = this.#outline;
    const parts = outline.expand(this.#schemas, this.#decided);
    const union = parts.find((part) => part.discriminator !== undefined && !this.#decided.includes(part));
    if (union?.discriminator === undefined) return null;
    const { discriminator, inner: members = [] } = union;
    const tagsOfMembers = members.map((member) => outline.tagsOf(member, discriminator));
    const positionFor = (tag: unknown): Position => {
      const selected = members.filter((_, i) => tagsOfMembers[i]?.includes(tag) ?? true);
      return new Position(outline, [...this.#schemas, ...selected], this.collects, [...this.#decided, union]);
    };
    const tags = tagsOfMembers.flatMap((one) => one ?? []);
    return {
      discriminator,
      byTag: new Map(tags.map((tag) => [tag, positionFor(tag)])),
      otherwise: positionFor(Symbol()),
    };
  }

  #createLayout(): Layout {
    const outline = this.#outline;
    const parts = outline.expand(this.#schemas, this.#decided);
    const fields: Field[] = [];
    for (const name of new Set(parts.flatMap((part) => Object.keys(part.fields ?? {})))) {
      const position = outline.positionOf(
        parts.map((part) => fieldOf(part, name) ?? part.item),
        this.collects,
      );
      const omittedValues = sum(parts, (part) => this.#omittedValues(part, name));
      fields.push({ name, position, primitiveValues: position.primitiveValues, omittedValues });
    }
    const [items, keys] = [parts.map(({ item }) => item), parts.map(({ key }) => key)];
    const collects = this.collects || outline.search([...items, ...keys]).mayWait;
    const [item, key] = [outline.positionOf(items, collects), outline.positionOf(keys, collects)];
    return {
      fields,
      fieldsByName: new Map(fields.map((field) => [field.name, field])),
      item,
      key,
      collects,
      keyValues:
        collects && parts.some((part) => isSchema(part.item) && (part.listsKeys || isSchema(part.key)))
          ? key.values
          : 0,
      omittedValues: sum(fields, ({ omittedValues }) => omittedValues),
      maxIssues: sum(fields, ({ position }) => position.width),
      countsBytes: parts.some(({ listsKeys }) => listsKeys) && !parts.some(({ acceptsInstances }) => acceptsInstances),
    };
  }

  #omittedValues(owner: Part, name: string): number {
    const outline = this.#outline;
    const schema = fieldOf(owner, name);
    if (schema === undefined) return 0;
    const defaults = this.#defaults(schema, 0);
    if (defaults > 0 || !this.collects) return defaults;
    if (outline.isSkippedIfOmitted(schema)) return owner.awaitsEveryField === true ? 1 : 0;
    return outline.widthOf(schema);
  }

  /** What the default of a field counts, with the defaults inside it. 0 if it has none. */
  #defaults(schema: unknown, depth: number): number {
    const outline = this.#outline;
    if (!outline.expand([schema]).some(({ hasDefault }) => hasDefault)) return 0;
    return (this.collects ? outline.widthOf(schema) : valuesPerDefault) + this.#innerDefaults(schema, depth + 1);
  }

  #innerDefaults(schema: unknown, depth: number): number {
    const parts = this.#outline.expand([schema]);
    if (depth > maxDefaultDepth || !parts.some(({ replacesValue }) => replacesValue)) return 0;
    return sum(parts, ({ fields = {} }) => sum(Object.values(fields), (field) => this.#defaults(field, depth)));
  }
}

/** The parts and positions of one validator. */
class Outline {
  readonly #reader: SchemaReader;
  readonly #parts = new WeakMap<object, Part & { readonly id: number }>();
  readonly #positions = new Map<string, Position>();
  readonly #unknown = new Position(this, [], false);
  #nextId = 0;

  constructor(reader: SchemaReader) {
    this.#reader = reader;
  }

  /** Returns the position to which these schemas apply. Equal positions are shared, so a recursive schema has few. */
  positionOf(candidates: readonly unknown[], isCollecting: boolean): Position {
    const schemas = [...new Set(candidates.filter(isSchema))];
    const name = `${isCollecting} ${schemas.map((schema) => this.#read(schema).id).join()}`;
    let position = this.#positions.get(name);
    if (position !== undefined) return position;
    if (schemas.length === 0 || this.#positions.size >= maxPositions) return this.#unknown;
    // A recursive object repeats as the item of a list does.
    const found = isCollecting ? undefined : this.search(schemas);
    position = new Position(this, schemas, found === undefined || (found.isRecursive && found.mayWait));
    this.#positions.set(name, position);
    return position;
  }

  /** Returns the parts that get the same value as `schemas`, without the members of the unions in `decided`. */
  expand(schemas: readonly unknown[], decided: readonly Part[] = []): Part[] {
    const parts = new Set(schemas.filter(isSchema).map((schema) => this.#read(schema)));
    for (const part of parts) {
      if (parts.size > maxParts || decided.includes(part)) continue;
      for (const inner of part.inner ?? []) parts.add(this.#read(inner as object));
    }
    return [...parts];
  }

  /** Searches schemas at every depth, for a step that may wait and for themselves. Assumes both of an endless schema. */
  search(roots: readonly unknown[]): { readonly mayWait: boolean; readonly isRecursive: boolean } {
    const found = { mayWait: false, isRecursive: false };
    const ownParts = new Set(this.expand(roots));
    const parts = new Set(ownParts);
    for (const part of parts) {
      if (parts.size > maxParts) return { mayWait: true, isRecursive: true };
      found.mayWait ||= part.mayWait === true;
      for (const child of this.expand([part.item, part.key, ...Object.values(part.fields ?? {})])) {
        found.isRecursive ||= ownParts.has(child) && (child.fields !== undefined || child.item !== undefined);
        parts.add(child);
      }
    }
    return found;
  }

  /** How many issues or promises one value can cause at once. `outer` has the wrappers and unions around the schema. */
  widthOf(schema: unknown, outer: readonly Part[] = []): number {
    const part = this.#read(schema as object);
    if (outer.includes(part) || outer.length > 32) return 1;
    const widths = (part.inner ?? []).map((inner) => this.widthOf(inner, [...outer, part]));
    const triesAll = part.hasBranches === true && part.discriminator === undefined;
    const inner = triesAll ? sum(widths, (width) => width) : Math.max(0, ...widths);
    return (
      Math.max(1, inner, valuesPerRefinement * (part.refinements ?? 0)) +
      Math.floor((part.checks ?? 0) / checksPerValue)
    );
  }

  /** Whether nothing runs for a field that is omitted. A refinement around `optional` does. */
  isSkippedIfOmitted(schema: unknown): boolean {
    const parts = this.expand([schema]);
    const index = parts.findIndex(({ isOptional }) => isOptional);
    return index >= 0 && !parts.slice(0, index + 1).some(({ mayWait }) => mayWait);
  }

  /** The values of a field that select this member of a discriminated union. Undefined if they are not known. */
  tagsOf(member: unknown, name: string): unknown[] | undefined {
    const parts = this.expand(this.expand([member]).map((part) => fieldOf(part, name)));
    const leaves = parts.filter(({ inner = [] }) => inner.length === 0);
    const isKnown = leaves.length > 0 && leaves.every(({ literals }) => literals !== undefined);
    if (!isKnown || parts.some(({ hasDefault }) => hasDefault)) return undefined;
    const tags = leaves.flatMap(({ literals = [] }) => [...literals]);
    // An optional or nullable tag has a wrapper.
    return parts.length > leaves.length ? [...tags, undefined, null] : tags;
  }

  #read(schema: object): Part & { readonly id: number } {
    let part = this.#parts.get(schema);
    if (part === undefined) {
      let read: Part;
      try {
        read = this.#reader.read(schema);
        read = { ...read, inner: read.inner?.filter(isSchema), fields: read.fields && { ...read.fields } };
      } catch {
        // A getter of the user has thrown. The validator reports that if a value needs it.
        read = {};
      }
      this.#parts.set(schema, (part = { ...read, id: this.#nextId++ }));
    }
    return part;
  }
}

const roots = /* @__PURE__ */ new WeakMap<StandardSchemaV1, Position>();

/** Returns the position of a whole request. */
export function rootOf(schema: StandardSchemaV1): Position {
  let root = roots.get(schema);
  if (root === undefined) {
    const reader = readerOfSchema(schema);
    roots.set(schema, (root = new Outline(reader).positionOf([reader.root], !reader.stopsEarly)));
  }
  return root;
}

function fieldOf({ fields }: Part, name: string): unknown {
  return fields !== undefined && Object.hasOwn(fields, name) ? (fields as Record<string, unknown>)[name] : undefined;
}

function isSchema(value: unknown): value is object {
  return typeof value === "object" && value !== null;
}

function sum<T>(list: readonly T[], valueOf: (item: T) => number): number {
  return list.reduce((total, item) => total + valueOf(item), 0);
}
