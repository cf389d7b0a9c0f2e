/*
 * Mongoose's `toJSON` can skip a field's `get` function. That function may mask the stored value or decrypt it, so
 * neither value is safe to send unless the schema chooses one. Tested in test/peers/extended/mongoose.test.ts.
 */
import { EntityError } from "./entity-error.ts";
import { type Fields, isObject, isPlainObject } from "../support/objects.ts";

/** The members of Mongoose's classes that are read here. */
export interface Document {
  readonly $isMongooseDocumentPrototype: true;
  /** Set for the value of a nested path, such as `user.address`, which shares the schema and data of its document. */
  readonly $__isNested?: boolean;
  readonly $$populatedVirtuals?: Fields;
  readonly _doc: Fields;
  readonly schema: Schema;
  readonly toJSON: unknown;
  get(path: string): unknown;
  isSelected(path: string): boolean;
}

interface Schema {
  readonly options: Options;
  /** The Mongoose instance, whose options apply to all of its schemas. */
  readonly base?: { readonly options: Options; readonly version: string };
  readonly paths: Readonly<Record<string, SchemaType>>;
  readonly virtuals: Readonly<Record<string, unknown>>;
}

interface Options {
  readonly toJSON?: { readonly getters?: boolean; readonly transform?: unknown };
}

/** What a document passes on to its children. */
interface Inherited {
  /** The option `getters`, which overrides the children's own. */
  readonly toJson?: boolean | undefined;
  /** Set from a custom `toJSON` or `transform` downwards, since either may read stored values, as `toObject` does. */
  readonly isCustomized?: boolean | undefined;
}

interface SchemaType {
  readonly instance?: string;
  readonly getters?: readonly unknown[];
  /** The type of an array's items. Mongoose 8 calls it `caster`. */
  readonly embeddedSchemaType?: SchemaType;
  readonly caster?: SchemaType;
}

/** A `get` function of a field, or of its items. */
interface Getter {
  readonly path: string;
  /** How many arrays enclose the value that the function gets. */
  readonly arrayDepth: number;
  /** Before version 9, Mongoose applies a map's function only in `toJSON`, and not to the items of its arrays. */
  readonly isInOldMap: boolean;
  /** Before version 9, Mongoose gives each UUID field a function that converts it to text, and hides nothing. */
  readonly isBuiltIn: boolean;
}

/**
 * Checks the result of an entity's `toJSON`, and returns the data to send. Ignores objects that are not Mongoose's.
 *
 * @throws EntityError if the result may hold a stored value in place of the result of a `get` function
 */
export function withGettersApplied(entity: object, json: unknown): unknown {
  if (!isDocument(entity)) return mapData(entity) ?? json;
  if (entity.$__isNested === true) return nestedData(entity, json);
  checkDocumentsIn(entity, json, {}, new Set());
  return json;
}

/** The data of a Mongoose map, whose `toJSON` converts its subdocuments with `toObject`, which skips all of their masks. */
export function mapData(entity: object): object | undefined {
  if (!(entity instanceof Map && "$isMongooseMap" in entity)) return undefined;
  return Object.fromEntries(Array.from(entity.keys(), (key) => [key, entity.get(key)]));
}

/** The `toJSON` of a nested path ignores the option `getters`, so its fields are read as properties. */
function nestedData(nested: Document, json: unknown): unknown {
  const path = nestedGetterPath(nested);
  if (path === undefined || !isPlainObject(json) || !appliesGetters(gettersOption(nested.schema), path)) return json;
  return Object.fromEntries(Object.keys(json).map((key) => [key, memberOf(nested, key)]));
}

/**
 * Checks each document in a stored value: subdocuments, populated references, and those in a Mixed field or a virtual.
 *
 * @param sent what `toJSON` has made of `stored`
 */
function checkDocumentsIn(stored: unknown, sent: unknown, inherited: Inherited, ancestors: Set<object>): void {
  if (!isObject(stored) || ancestors.has(stored)) return;
  ancestors.add(stored);
  if (!isDocument(stored)) {
    for (const [key, item] of entriesOf(stored) ?? [])
      checkDocumentsIn(item, memberOf(sent, key), inherited, ancestors);
  } else if (stored.$__isNested === true) {
    const path = nestedGetterPath(stored);
    if (path !== undefined && gettersOption(stored.schema) !== false) {
      throw new EntityError(
        `toJSON skips the get function of the Mongoose field "${path}" if a virtual or a Mixed field holds a nested ` +
          "path. Copy the path's fields into a plain object",
      );
    }
  } else {
    const getters = checkOptions(stored, sent, inherited);
    for (const fields of [stored._doc, stored.$$populatedVirtuals]) checkDocumentsIn(fields, sent, getters, ancestors);
    for (const name of Object.keys(stored.schema.virtuals)) {
      const sentValue = valueAt(sent, name);
      if (isObject(sentValue)) checkDocumentsIn(stored.get(name), sentValue, getters, ancestors);
    }
  }
  ancestors.delete(stored);
}

/** @throws EntityError if the schema does not say whether to apply the `get` function of `path` */
function appliesGetters(option: boolean | undefined, path: string): boolean {
  if (option !== undefined) return option;
  throw new EntityError(
    `toJSON skips the get function of the Mongoose field "${path}". Give the schema the option ` +
      "toJSON: { getters: true }, or getters: false to send the stored value",
  );
}

/**
 * Returns the options that a document passes on to its children.
 *
 * @param sent what `toJSON` has made of `document`
 * @throws EntityError if the document has a `get` function, and they do not ensure that it applies
 */
function checkOptions(document: Document, sent: unknown, inherited: Inherited): Inherited {
  const { schema } = document;
  const toJson = inherited.toJson ?? gettersOption(schema);
  const isCustomized = inherited.isCustomized === true || hasCustomToJson(document);

  for (const { path, arrayDepth, isInOldMap, isBuiltIn } of gettersOf(schema)) {
    if (!appliesGetters(gettersOption(schema) ?? toJson, path)) break;
    if (toJson === false) throw skipped(path, "because a parent's schema sets getters: false. Remove that option");
    if (isBuiltIn) continue;
    if (arrayDepth > (isInOldMap ? 0 : 1))
      throw skipped(path, "because it is in a nested array. Return a plain object");
    if (isCustomized)
      throw skipped(path, "because a custom toJSON or transform may read the stored value. Return a plain object");
    const value = valueAt(sent, path);
    if (value !== undefined && !document.isSelected(path))
      throw skipped(
        path,
        "because the field was set, but not selected. Select it in the query, or return a plain object",
      );
    if (isInOldMap && value instanceof Map) throw skipped(path, "because of flattenMaps: false. Remove that option");
  }
  return { toJson, isCustomized };
}

function skipped(path: string, reason: string): EntityError {
  return new EntityError(`toJSON can skip the get function of the Mongoose field "${path}", ${reason}`);
}

function hasCustomToJson(document: Document): boolean {
  const { options, base } = document.schema;
  if (typeof (options.toJSON?.transform ?? base?.options.toJSON?.transform) === "function") return true;
  let prototype = document;
  while (!Object.hasOwn(prototype, "$isMongooseDocumentPrototype"))
    prototype = Object.getPrototypeOf(prototype) as Document;
  return document.toJSON !== prototype.toJSON;
}

/** Whether a value is a Mongoose document, a subdocument or the value of a nested path. */
export function isDocument(value: unknown): value is Document {
  return isObject(value) && (value as Partial<Document>).$isMongooseDocumentPrototype === true;
}

function gettersOption({ options, base }: Schema): boolean | undefined {
  return options.toJSON?.getters ?? base?.options.toJSON?.getters;
}

const gettersBySchema = /* @__PURE__ */ new WeakMap<Schema, readonly Getter[]>();

function gettersOf(schema: Schema): readonly Getter[] {
  const known = gettersBySchema.get(schema);
  if (known !== undefined) return known;
  const getters: Getter[] = [];
  const isOld = Number.parseInt(schema.base?.version ?? "", 10) < 9;
  for (const [fullPath, field] of Object.entries(schema.paths)) {
    // The values of a map have the path `name.$*`.
    const path = fullPath.replace(/\.\$\*.*/, "");
    let type: SchemaType | undefined = field;
    for (let arrayDepth = 0; type !== undefined; arrayDepth++, type = type.embeddedSchemaType ?? type.caster) {
      const count = type.getters?.length ?? 0;
      const isBuiltIn = isOld && type.instance === "UUID" && count === 1;
      if (count > 0) getters.push({ path, arrayDepth, isInOldMap: isOld && path !== fullPath, isBuiltIn });
    }
  }
  gettersBySchema.set(schema, getters);
  return getters;
}

/** The value of a nested path does not know its own path, so this is the first such path of the whole document. */
function nestedGetterPath({ schema }: Document): string | undefined {
  return gettersOf(schema).find(({ path }) => path.includes("."))?.path;
}

/** The stored members of an array, map or object literal. Runs no `get` function. */
function entriesOf(value: unknown): (readonly [key: unknown, member: unknown])[] | undefined {
  // A Mongoose array is a proxy of `__array`.
  if (Array.isArray(value)) return [...((value as { __array?: unknown[] }).__array ?? value).entries()];
  if (value instanceof Map) return [...value];
  return isPlainObject(value) ? Object.entries(value) : undefined;
}

function valueAt(value: unknown, path: string): unknown {
  return path.split(".").reduce(memberOf, value);
}

function memberOf(value: unknown, key: unknown): unknown {
  if (value instanceof Map) return value.get(key);
  return isObject(value) ? (value as Fields)[key as string] : undefined;
}
