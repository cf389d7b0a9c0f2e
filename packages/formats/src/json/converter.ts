/**
 * Validates values and converts them to and from parsed JSON, in one walk (docs/json.md). A schema becomes a tree of
 * closures, so no code is generated and a Content Security Policy needs no exception.
 */
import {
  boxedWords,
  chargeMemory,
  checkRow,
  classNameOf,
  expected,
  fail,
  fieldSegment,
  getOwn,
  isNullAbsent,
  isSmallIndex,
  maxDepth,
  objectWords,
  propertyWords,
  recordOmittedKey,
  recordPairs,
  rejectLoneSurrogates,
  setOwn,
  type StructDef,
  toBase64,
  type TypeGraph,
  type UnionDef,
  withSegment,
} from "@pipit/codec/internal";
import type { LeafType, Schema } from "@pipit/codec";
import { itemsOf, toContainer, type TypedArrayName } from "../lists/containers.ts";
import { type Convert, leafConverter, omitted, readBytes } from "./leaves.ts";

type SchemaOf<T> = Extract<Schema, { readonly type: T }>;
type Members = Record<string, unknown>;

/** Adapts the reader to JSON that a person typed. Such JSON gets no defaults, aliases or fallbacks. */
export interface TypedInput {
  /** Wraps the reader of a leaf type, to accept further spellings. */
  leaf(type: LeafType, read: Convert): Convert;
  /** Throws if an object has a property other than `names`. */
  checkKeys(object: object, names: readonly string[]): void;
}

/** Returns the data that is written for a value, such as the result of its `toJSON`. */
export type DataOf = (value: unknown) => unknown;

/** The conversion of values of type `any`. */
interface AnyValues {
  readonly convert: Convert;
  /** Whether the `undefined` values of a `record(any)` are written. By default their keys are omitted. */
  readonly writesUndefined?: boolean;
}

/**
 * Creates the converter of a type, from JSON if `isRead` and to JSON otherwise. It throws a `Fault`.
 *
 * @param anyValues converts the values of type `any`. Default: they must be plain JSON
 * @param dataOf replaces each value of a struct, union or container before it is converted
 */
export function jsonConverter(
  graph: TypeGraph,
  isRead: boolean,
  typed?: TypedInput,
  anyValues?: AnyValues,
  dataOf?: DataOf,
): Convert {
  /** Whether the JSON may come from another version of the contract. */
  const evolves = isRead && typed === undefined;
  const known = new Map<Schema, Convert>();
  return converterOf(graph.schema);

  function converterOf(schema: Schema): Convert {
    if (schema === "any" && anyValues !== undefined) return anyValues.convert;
    if (typeof schema === "string") {
      const leaf = leafConverter(schema, isRead, graph.acceptsNumbers);
      return typed?.leaf(schema, leaf) ?? leaf;
    }
    const found = known.get(schema);
    if (found !== undefined) return found;
    // Only a type that contains itself finds this entry.
    known.set(schema, (value, depth) =>
      depth + 1 < maxDepth ? convert(value, depth + 1) : fail("depth", `nested deeper than ${maxDepth}`),
    );
    const convertData = composite(schema as Exclude<typeof schema, SchemaOf<"ref">>);
    const toFields = (graph.declarations.get(schema) as StructDef | undefined)?.toFields;
    const convert: Convert =
      dataOf === undefined || schema.type === "nullable" || schema.type === "enumeration"
        ? convertData
        : (value, depth) => convertData(dataOf(toFields?.(value) ?? value), depth);
    known.set(schema, convert);
    return convert;
  }

  function composite(schema: Exclude<Schema, string | SchemaOf<"ref">>): Convert {
    switch (schema.type) {
      case "struct":
        return struct(schema);
      case "union":
        return union(schema);
      case "enumeration":
        return enumeration(schema);
      case "typedArray":
        return typedArray(schema.of as TypedArrayName);
      case "record":
        return record(schema.of);
      case "tuple":
        return list(schema.of, "array", true);
      case "map":
        return list([{ type: "tuple", of: [schema.key, schema.of] }], "entries");
      case "nullable": {
        const inner = converterOf(schema.of);
        return (value, depth) => (value === null ? null : inner(value, depth));
      }
      default:
        return list([schema.of], schema.type);
    }
  }

  function list(types: readonly Schema[], container: "array" | "set" | "entries", isTuple?: boolean): Convert {
    const converters = types.map(converterOf);
    const itemWords = 1 + Math.max(0, ...types.map(wordsOf));
    return (value, depth) => {
      const items = itemsOf(isRead ? "array" : container, value);
      if (isTuple && items.length !== types.length) expected(`array of ${types.length}`, value);
      if (isRead) chargeMemory(objectWords + items.length * itemWords);
      const result = new Array<unknown>(items.length);
      let i = 0;
      try {
        for (; i < result.length; i++)
          if ((result[i] = (converters[isTuple ? i : 0] as Convert)(items[i], depth)) === undefined && !isRead)
            fail("type", "JSON cannot represent undefined in an array");
      } catch (error) {
        throw withSegment(error, `[${i}]`);
      }
      return isRead ? toContainer(container, result) : result;
    };
  }

  function record(type: Schema): Convert {
    const convert = converterOf(type);
    return (value, depth) => {
      const [keys, values] = recordPairs(value);
      if (isRead) chargeMemory(objectWords + keys.length * (propertyWords + wordsOf(type)));
      const result = {};
      keys.forEach((key, i) => {
        try {
          rejectLoneSurrogates(key);
          const member = convert(values[i], depth);
          if (isRead && member === undefined) recordOmittedKey(result, key);
          else if (values[i] === undefined && anyValues?.writesUndefined !== true) omitted.count++;
          else setOwn(result, key, member);
        } catch (error) {
          throw withSegment(error, fieldSegment(key));
        }
      });
      return result;
    };
  }

  function struct(schema: SchemaOf<"struct">): Convert {
    const names = schema.fields.map(({ name }) => name);
    const fields = schema.fields.map((field) => ({
      name: field.name,
      // Assigning such a name may throw, or allocate a long array.
      isSpecial: field.name in Object.prototype || isSmallIndex(field.name),
      isOptional: field.optional === true,
      skipsNull: isNullAbsent(field),
      convert: converterOf(field.of),
      aliases: evolves ? field.aliases?.filter((alias) => !names.includes(alias)) : undefined,
      oneof: evolves && schema.strict && field.optional ? tagsOf(field.of) : undefined,
      makeDefault: evolves ? graph.defaults.get(field) : undefined,
    }));
    const words = schema.fields.reduce((sum, { of }) => sum + 1 + wordsOf(of), objectWords);
    const def = graph.declarations.get(schema) as StructDef | undefined;
    const checkKeys = isRead ? typed?.checkKeys : def?.checkKeys;
    const recordDefaults = def?.createDefaultRecorder?.();
    const toFields = isRead ? undefined : def?.toFields;
    const isSimple = fields.every(({ isSpecial, oneof }) => !isSpecial && oneof === undefined);
    /** Converts an object that has exactly the fields. `for…in` reads them several times faster than a name does. */
    const convertExact = (value: Members, depth: number): Members => {
      let result = value;
      let i = 0;
      for (const name in value) {
        try {
          const member = value[name];
          const converted = (fields[i++] as (typeof fields)[number]).convert(member, depth);
          if (!Object.is(converted, member)) (result === value ? (result = { ...value }) : result)[name] = converted;
        } catch (error) {
          throw withSegment(error, fieldSegment(name));
        }
      }
      return result;
    };
    return (given, depth) => {
      const value = (toFields === undefined ? given : toFields(given)) as Members;
      if (typeof value !== "object" || value === null || Array.isArray(value)) expected("object", value);
      checkKeys?.(value, names);
      if (isRead) chargeMemory(words);
      if (isSimple && hasExactly(value, fields)) return convertExact(value, depth);
      const result: Members = {};
      const filled: string[] | undefined = recordDefaults && [];
      let isEmpty = true;
      for (const { name, isSpecial, isOptional, skipsNull, convert, aliases, oneof, makeDefault } of fields) {
        try {
          let member = isSpecial ? getOwn(value, name) : value[name];
          if (aliases) for (const alias of aliases) if (member === undefined) member = getOwn(value, alias);
          if (skipsNull) member ??= undefined;
          // As in Protobuf, an optional union of a `message` is absent if its case is unknown.
          const tag = oneof && (member as Members | undefined)?.["type"];
          if (typeof tag === "string" && !oneof?.includes(tag)) member = undefined;
          if (member !== undefined || !isOptional) member = convert(member, depth);
          else if (makeDefault === undefined) continue;
          else {
            member = makeDefault();
            filled?.push(name);
          }
          if (isSpecial) setOwn(result, name, member);
          else result[name] = member;
          isEmpty = false;
        } catch (error) {
          throw withSegment(error, fieldSegment(name));
        }
      }
      recordDefaults?.(result, filled as string[]);
      // A `Map` or a promise would otherwise pass as an empty object.
      return isEmpty && classNameOf(value) !== "Object" ? expected("object", value) : checkRow(result);
    };
  }

  function union(schema: SchemaOf<"union">): Convert {
    const cases = new Map(schema.of.map(({ tag, of }) => [tag, converterOf(of)]));
    const def = evolves ? (graph.declarations.get(schema) as UnionDef) : undefined;
    return (given, depth) => {
      if (typeof given !== "object" || given === null) expected("{ type, value }", given);
      const { type, value } = given as Members;
      if (isRead) chargeMemory(objectWords + 2);
      const convert = cases.get(type as string);
      if (convert === undefined) {
        if (def?.fallback !== undefined && typeof type === "string") return def.copyFallback();
        expected(`type to be ${oneOf([...cases.keys()])}`, type, "variant");
      }
      try {
        return { type, value: convert(value, depth) };
      } catch (error) {
        throw withSegment(error, ".value");
      }
    };
  }

  function enumeration({ of, numbers, fallback }: SchemaOf<"enumeration">): Convert {
    // An open enumeration maps a number, and each of its names, to its first name.
    const names = new Map<unknown, string>();
    of.forEach((name, i) => {
      const key = numbers?.[i] ?? name;
      names.set(name, names.get(key) ?? name).set(key, names.get(name) as string);
    });
    return (value) =>
      names.get(value) ??
      (numbers && typeof value === "number" && (value | 0) === value ? value : undefined) ??
      (evolves && typeof value === "string" ? fallback : undefined) ??
      expected(oneOf(of), value, "variant");
  }

  function typedArray(name: TypedArrayName): Convert {
    const type = globalThis[name] as Uint8ArrayConstructor;
    if (!isRead) return (value) => toBase64(itemsOf(name, value) as Uint8Array);
    return (json) => {
      const { buffer, length } = readBytes(json);
      return length % type.BYTES_PER_ELEMENT === 0 ? new type(buffer) : expected(`${name} in base64`, json);
    };
  }
}

/** The tags of a union without a fallback; undefined for any other type. */
function tagsOf(schema: Schema): string[] | undefined {
  if (typeof schema === "string" || schema.type !== "union" || schema.fallback !== undefined) return undefined;
  return schema.of.map(({ tag }) => tag);
}

function wordsOf(schema: Schema): number {
  return typeof schema === "string" ? boxedWords(schema) : schema.type === "nullable" ? wordsOf(schema.of) : 0;
}

function oneOf(names: readonly string[]): string {
  return `one of ${JSON.stringify(names.slice(0, 12)).slice(1, -1)}${names.length > 12 ? ", …" : ""}`;
}

/** Whether a plain object has values for exactly these fields, in this order. */
function hasExactly(
  value: Members,
  fields: readonly { readonly name: string; readonly skipsNull: boolean }[],
): boolean {
  let count = 0;
  for (const name in value) {
    const field = fields[count++];
    const member = value[name];
    if (name !== field?.name || member === undefined || (member === null && field.skipsNull)) return false;
  }
  return count === fields.length && Object.getPrototypeOf(value) === Object.prototype;
}
