/*
 * Says how much a value counts at each position of a request. docs/spec/memory-accounting.md has the same rules.
 *
 * Zod 4 and Valibot stop at the first issues of a large request, so only their defaults add to the count. Other
 * validators, and lists whose items may wait, *collect* every issue and promise. There, the count includes what the
 * schema makes of a value: its omitted fields, the members of its union, and its checks.
 */
import type { StandardSchemaV1 } from "@pipit/codec";
import type { KeptParts } from "./kept-parts.ts";
import { type Mode, type Part, readerOfSchema, type SchemaReader } from "./read-schema.ts";

/** What a default counts where nothing is collected. It takes about a tenth of the memory of an issue. */
const valuesPerDefault = 0.125;
/** What a value counts for each refinement. One that waits takes 2 kB, and its function needs room too. */
const valuesPerRefinement = 1.5;
/** The built-in checks of one value whose issues count as a further value. */
const checksPerValue = 4;
/** The characters in the message of an issue that count as a further value. */
const charactersPerValue = 1000;
/** What a value counts whose schema cannot be read, where issues are collected. */
const valuesIfUnread = 2;
/** What such a value counts more if it is an object or list. That leaves room for the issues of about 50 omitted fields. */
const omittedValuesIfUnread = 14;
/** What a byte counts that a function may decode. If it passes them on instead, each takes the memory of a key. */
const valuesPerPreprocessedByte = 0.125;
/** How many levels of defaults inside defaults are counted. */
const maxDefaultDepth = 4;
/** Ends each search in an endless schema. */
const maxParts = 1000;
/** Ends a search sooner if the library keeps what it reads, which would use up the room for requests. */
const maxKeptPartsOfSearch = 250;
/** Bounds the memory of an endless schema's positions. Further ones are unread. */
const maxPositions = 10_000;
/** Bounds the parts inside lazy schemas that an outline keeps. Further lazy schemas are unread. One of Zod 3 takes 3 kB. */
const maxLazyParts = 5000;

/** Stands for the schemas inside an unread part. */
const unreadSchema = {};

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
  /** Whether the validator may hold a promise for each value inside while it waits. */
  readonly waits: boolean;
  /** What the key of a record, or of another field that is not declared, counts beside its value. */
  readonly keyValues: number;
  /** Whether the length of such a key adds to each issue below it. */
  readonly quotesKeys: boolean;
  /** What all fields count together if the request omits them. */
  readonly omittedValues: number;
  /** About how many issues the fields can have if the validator is not stopped. */
  readonly maxIssues: number;
  /** What each byte of a typed array counts. */
  readonly byteValues: number;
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
  readonly #mode: Mode;
  /** The discriminated unions whose member has been selected. */
  readonly #decided: readonly Part[];
  #primitiveValues: number | undefined;
  #layout: Layout | undefined;
  #choice: Choice | null | undefined;

  constructor(outline: Outline, schemas: readonly unknown[], mode: Mode, decided: readonly Part[] = []) {
    this.#outline = outline;
    this.#schemas = schemas;
    this.#decided = decided;
    this.#mode = mode;
    this.collects = mode !== "stops";
    this.width = Math.max(
      1,
      sum(schemas, (schema) => outline.widthOf(schema)),
    );
    this.values = this.collects ? this.width : 1;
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
    const membersByTag = new Map<unknown, unknown[]>();
    const untagged: unknown[] = [];
    for (const member of members) {
      const tags = outline.tagsOf(member, discriminator);
      if (tags === undefined) untagged.push(member);
      for (const tag of new Set(tags)) membersByTag.set(tag, [...(membersByTag.get(tag) ?? []), member]);
    }
    const positionWith = (selected: readonly unknown[]): Position =>
      new Position(outline, [...this.#schemas, ...selected, ...untagged], this.#mode, [...this.#decided, union]);
    return {
      discriminator,
      byTag: new Map(Array.from(membersByTag, ([tag, selected]) => [tag, positionWith(selected)])),
      otherwise: positionWith([]),
    };
  }

  #createLayout(): Layout {
    const outline = this.#outline;
    const parts = outline.expand(this.#schemas, this.#decided);
    const fields: Field[] = [];
    for (const name of new Set(parts.flatMap((part) => Object.keys(part.fields ?? {})))) {
      const position = outline.positionOf(
        parts.map((part) => fieldOf(part, name) ?? part.item),
        this.#mode,
      );
      const omittedValues = sum(parts, (part) => this.#omittedValues(part, name));
      fields.push({ name, position, primitiveValues: position.primitiveValues, omittedValues });
    }
    const [items, keys] = [parts.map(({ item }) => item), parts.map(({ key }) => key)];
    const waits =
      this.#mode === "waits" ||
      parts.some(({ awaitsEveryItem }) => awaitsEveryItem) ||
      outline.search([...items, ...keys]).mayWait;
    const mode = waits ? "waits" : this.#mode;
    const collects = mode !== "stops";
    const [item, key] = [outline.positionOf(items, mode), outline.positionOf(keys, mode)];
    const isUnread = this.collects && parts.some((part) => part.isUnread);
    const listsBytes = parts.some((part) => part.listsKeys) && !parts.some((part) => part.acceptsInstances);
    const mayDecodeBytes = parts.some((part) => part.preprocesses) && !(collects && items.some(isSchema));
    return {
      fields,
      fieldsByName: new Map(fields.map((field) => [field.name, field])),
      item,
      key,
      collects,
      waits,
      keyValues:
        collects && parts.some((part) => isSchema(part.item) && (part.listsKeys || isSchema(part.key)))
          ? key.values
          : 0,
      quotesKeys: parts.some((part) => part.quotesKeys),
      omittedValues: sum(fields, ({ omittedValues }) => omittedValues) + (isUnread ? omittedValuesIfUnread : 0),
      maxIssues: sum(fields, ({ position }) => position.width),
      byteValues: listsBytes ? (mayDecodeBytes ? valuesPerPreprocessedByte : item.primitiveValues) : 0,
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
export class Outline {
  /** The position of a whole request. */
  readonly root: Position;
  /** Whether a part was left unread to bound the outline's memory. */
  isFull = false;
  /** Set if the library keeps every part that is read. */
  readonly keptParts: KeptParts | undefined;
  readonly #reader: SchemaReader;
  readonly #parts = new WeakMap<object, Part & { readonly id: number }>();
  readonly #widths = new Map<Part, number>();
  readonly #positions = new Map<string, Position>();
  /** The schemas inside lazy ones, which only this outline may keep alive. */
  readonly #lazyParts = new Set<object>();
  readonly #withoutSchema = new Position(this, [], "stops");
  #unread: Position | undefined;
  #nextId = 0;

  /** @throws TooManyParts, as do all methods of an outline and of its positions. The outline is then unusable */
  constructor(schema: StandardSchemaV1, keptParts: KeptParts | undefined) {
    this.keptParts = keptParts;
    this.#reader = readerOfSchema(schema);
    this.root = this.positionOf([this.#reader.root], this.#reader.mode);
  }

  /** Returns the position to which these schemas apply. Equal positions are shared, so a recursive schema has few. */
  positionOf(candidates: readonly unknown[], outerMode: Mode): Position {
    const schemas = [...new Set(candidates.filter(isSchema))];
    if (schemas.length === 0) return this.#withoutSchema;
    const name = `${outerMode} ${schemas.map((schema) => this.#read(schema).id).join()}`;
    let position = this.#positions.get(name);
    if (position !== undefined) return position;
    if (this.#positions.size >= Math.max(maxPositions, this.keptParts?.maxParts ?? 0)) {
      this.isFull = true;
      return (this.#unread ??= new Position(this, [unreadSchema], "waits"));
    }
    // A recursive object repeats as the item of a list does.
    const waits = outerMode === "waits" || this.search(schemas).waitsInRecursion;
    position = new Position(this, schemas, waits ? "waits" : outerMode);
    this.#positions.set(name, position);
    return position;
  }

  /** Returns the parts that get the same value as `schemas`, without those inside the parts in `decided`. */
  expand(schemas: readonly unknown[], decided: readonly Part[] = []): Part[] {
    const parts = new Set(schemas.filter(isSchema).map((schema) => this.#read(schema)));
    for (const part of parts) {
      if (parts.size > maxParts || decided.includes(part)) continue;
      for (const inner of part.inner ?? []) parts.add(this.#read(inner as object));
    }
    return [...parts];
  }

  /** Searches schemas at every depth for a step that may wait. Assumes the worst of an endless schema. */
  search(roots: readonly unknown[]): { readonly mayWait: boolean; readonly waitsInRecursion: boolean } {
    const ownParts = new Set(this.expand(roots));
    const parts = new Set(ownParts);
    let [mayWait, childMayWait, isRecursive] = [false, false, false];
    for (const part of parts) {
      if (parts.size > maxParts || (this.keptParts?.count ?? 0) > maxKeptPartsOfSearch)
        return { mayWait: true, waitsInRecursion: true };
      if (part.mayWait === true && part.isUnread === true && ownParts.has(part))
        return { mayWait: true, waitsInRecursion: true };
      mayWait ||= part.mayWait === true;
      for (const child of this.expand(childrenOf(part))) {
        isRecursive ||= ownParts.has(child) && (child.fields !== undefined || child.item !== undefined);
        childMayWait ||= child.mayWait === true;
        parts.add(child);
      }
    }
    return { mayWait, waitsInRecursion: isRecursive && childMayWait };
  }

  /** How many issues or promises one value can cause at once. `depth` counts the wrappers and unions around the schema. */
  widthOf(schema: unknown, depth = 0): number {
    const part = this.#read(schema as object);
    let width = this.#widths.get(part);
    if (width !== undefined || depth > 32) return width ?? 1;
    // A union may be its own member.
    this.#widths.set(part, 1);
    const widths = (part.inner ?? []).map((inner) => this.widthOf(inner, depth + 1));
    const triesAll = part.hasBranches === true && part.discriminator === undefined;
    const inner = triesAll ? sum(widths, (one) => one) : Math.max(0, ...widths);
    width =
      Math.max(part.isUnread === true ? valuesIfUnread : 1, inner, valuesPerRefinement * (part.refinements ?? 0)) +
      Math.floor((part.checks ?? 0) / checksPerValue) +
      Math.floor((part.quotedLength ?? 0) / charactersPerValue);
    this.#widths.set(part, width);
    return width;
  }

  /** Whether nothing runs for a field that is omitted. A refinement around `optional`, or a transform after it, does. */
  isSkippedIfOmitted(schema: unknown): boolean {
    const optionals = this.expand([schema]).filter(({ isOptional }) => isOptional);
    return optionals.length > 0 && !this.expand([schema], optionals).some(({ mayWait }) => mayWait);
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
      this.keptParts?.assertReadable(schema);
      let read: Part;
      try {
        read = schema === unreadSchema ? { isUnread: true } : this.#reader.read(schema);
        read = { ...read, inner: read.inner?.filter(isSchema), fields: read.fields && { ...read.fields } };
      } catch {
        // A getter of the user has thrown. The validator reports that if a value needs it.
        read = {};
      }
      this.keptParts?.add(schema, read.fields, [...(read.inner ?? []), ...childrenOf(read)].filter(isSchema));
      if (read.isLazy === true && this.#lazyParts.size >= maxLazyParts) {
        this.isFull = true;
        read = { ...read, inner: undefined, isUnread: true };
      }
      if (read.isLazy === true || this.#lazyParts.has(schema))
        for (const child of [...(read.inner ?? []), ...childrenOf(read)].filter(isSchema)) this.#lazyParts.add(child);
      if (read.isUnread === true) read = { ...read, item: unreadSchema };
      this.#parts.set(schema, (part = { ...read, id: this.#nextId++ }));
    }
    return part;
  }
}

function childrenOf({ item, key, fields = {} }: Part): unknown[] {
  return [item, key, ...Object.values(fields)];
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
