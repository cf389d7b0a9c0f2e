/** Finds and navigates the shapes of messages that have a validator. A shape may come from an untrusted server. */
import { definitionName, type Shape, shapeOf } from "@pipit/core/internal";
import { unchecked } from "../support/unchecked.ts";

/** The shapes that reflection gave, by the message types that stand for them. */
const reflectedShapes = new WeakMap<object, Shape>();

const jsonTypes: readonly string[] = ["null", "boolean", "integer", "number", "string", "array", "object"];

/** Creates a message type for a shape from reflection. It accepts any value, since the server validates. */
export function reflectedType(shape: Shape): object {
  const input = (options?: { readonly libraryOptions?: { readonly fileSchema?: object } }): unknown =>
    withoutMarks(shape, options?.libraryOptions?.fileSchema);
  const type = {
    "~standard": { ...unchecked["~standard"], jsonSchema: { input } },
    isAlwaysUndefined: shape["x-type"] === "undefined",
  };
  reflectedShapes.set(type, shape);
  return type;
}

/** The shape of a message type. Undefined for a codec, an untyped message, or a validator that cannot be described. */
export function shapeOfMessage(source: unknown): Shape | undefined {
  const type = source as object | undefined;
  if (type === undefined || "~def" in type) return undefined;
  return reflectedShapes.get(type) ?? shapeOf(type);
}

/** The shape that a `$ref` points to. An unknown one allows any value. */
export function definitionOf(root: Shape, pointer: string): Shape {
  return pointer === "#" ? root : (root.$defs?.[definitionName(pointer)] ?? {});
}

/** The members of a union, or of a list of types. Undefined for any other shape. */
export function optionsOf(shape: Shape): readonly Shape[] | undefined {
  const { anyOf, oneOf, type } = shape;
  if (typeof type !== "object") return anyOf ?? oneOf;
  // Each member has all of the shape's parts, so a repeated type would multiply the work at each level.
  const types = [...new Set(type)].filter((each) => jsonTypes.includes(each));
  return types.map((each) => ({ ...shape, type: each }));
}

/** The members of an intersection. Undefined for a shape with a type, whose `allOf` only adds constraints. */
export function intersectedOf(shape: Shape): readonly Shape[] | undefined {
  return shape.type === undefined ? shape.allOf : undefined;
}

/** The values that a literal or an enum allows. Undefined for any other shape. */
export function valuesOf(shape: Shape): readonly unknown[] | undefined {
  if (shape.not !== undefined) return [];
  return shape.const === undefined ? shape.enum : [shape.const];
}

/** The shape of an array's item. */
export function itemOf({ prefixItems, items }: Shape, index: number): Shape {
  return prefixItems?.[index] ?? asShape(items);
}

/** The shape of an object's member. A server's patterns are not run, so a member with a pattern allows any value. */
export function memberOf({ properties = {}, patternProperties, additionalProperties }: Shape, key: string): Shape {
  if (Object.hasOwn(properties, key)) return asShape(properties[key]);
  return patternProperties === undefined ? asShape(additionalProperties) : {};
}

/** Whether a value is an object of parsed JSON. */
export function isJsonObject(value: unknown): value is Readonly<Record<string, unknown>> {
  return typeof value === "object" && value !== null && Object.getPrototypeOf(value) === Object.prototype;
}

/** In JSON Schema, `false` allows no value, and `true` or nothing allows any. */
export function asShape(schema: Shape | boolean | undefined): Shape {
  if (typeof schema === "object") return schema;
  return schema === false ? { not: {} } : {};
}

/**
 * Copies a shape without the keywords `x-type` and `x-lenient`. A field of such a name stays: its value is an object.
 *
 * @param fileSchema replaces each file, as `toOpenApi` asks for a reply
 */
function withoutMarks(shape: Shape, fileSchema: object | undefined): unknown {
  const omitMark = (key: string, value: unknown): unknown => {
    if ((key === "x-type" && typeof value === "string") || (key === "x-lenient" && value === true)) return undefined;
    return (value as Shape | null)?.["x-type"] === "file" ? (fileSchema ?? value) : value;
  };
  return JSON.parse(JSON.stringify(shape, omitMark));
}
