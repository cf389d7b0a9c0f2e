/* Random message types, and values for them in which secrets are hidden in every way that a program can hide one. */
import * as fc from "fast-check";
import * as p from "pipit";
import { z } from "zod";
import type { Untyped } from "../support/random-schemas.ts";
import type { SchemaKind } from "./field-types.ts";

/** The start of every secret. Long enough to be found in Base64. */
export const secretMark = "PLANTED-SECRET-VALUE";
/** The start of every value that must arrive. */
export const publicMark = "published-text-value";
const mask = "****";

/**
 * How a program represents an object.
 *
 * - `getters`: its fields are getters of its class
 * - `tagged`, `error`: it has a `Symbol.toStringTag`, or is an `Error`
 * - `entity`, `masking literal`: its own fields are all secret, and its `toJSON`, inherited or its own, returns others
 * - `wrapper`: its `toJSON` returns an entity
 */
const styles = ["literal", "instance", "getters", "tagged", "error", "entity", "masking literal", "wrapper"] as const;
const containers = ["none", "optional", "list", "record", "map", "union", "any"] as const;

/** An object with a public `name`, a masked `card`, a `note` that stays absent, and an undeclared `hash`. */
export interface Shape {
  readonly style: (typeof styles)[number];
  /** Whether a codec declares it with `message`, and the value has `$unknown`. Zod declares it as a loose object. */
  readonly isOpen: boolean;
  /** Whether a Zod schema masks `card` with a transform. Otherwise the handler has masked it. */
  readonly hasTransform: boolean;
  readonly children: readonly Child[];
}

interface Child {
  readonly shape: Shape;
  readonly container: (typeof containers)[number];
  /** Whether a list, record or map has secret items, and a `toJSON` that returns others. */
  readonly hasToJson: boolean;
}

function shapes(depth: number): fc.Arbitrary<Shape> {
  const child = (): fc.Arbitrary<Child> =>
    fc.record({ shape: shapes(depth - 1), container: fc.constantFrom(...containers), hasToJson: fc.boolean() });
  return fc.record({
    style: fc.constantFrom(...styles),
    isOpen: fc.boolean(),
    hasTransform: fc.boolean(),
    children: depth === 0 ? fc.constant([]) : fc.array(child(), { minLength: depth - 1, maxLength: 2 }),
  });
}

/** Draws `count` shapes with up to three levels. */
export function drawShapes(seed: number, count: number): Promise<readonly Shape[]> {
  return fc.sample(fc.noBias(shapes(2)), { seed, numRuns: count });
}

/** Whether a shape has a kind of container at any depth. */
export function hasContainer({ children }: Shape, kind: Child["container"]): boolean {
  return children.some(({ shape, container }) => container === kind || hasContainer(shape, kind));
}

const childName = (index: number): string => (index === 0 ? "first" : "second");

/** The codec of a shape. */
export function codecOf({ isOpen, children }: Shape): Untyped {
  const fields: Untyped = { name: p.string, card: p.string, note: p.optional(p.string) };
  children.forEach(({ shape, container }, i) => {
    const of = codecOf(shape);
    fields[childName(i)] = {
      none: of,
      optional: p.optional(of),
      list: p.array(of),
      record: p.record(of),
      map: p.map(p.string, of),
      union: p.union({ [`${childName(i)}Text`]: p.string, [`${childName(i)}Item`]: of }),
      any: p.any,
    }[container];
  });
  return isOpen ? p.message(fields) : p.struct(fields);
}

/** The Zod schema of a shape. */
export function zodOf({ isOpen, hasTransform, children }: Shape): z.ZodType {
  const card = hasTransform ? z.string().transform(() => mask) : z.string();
  const fields: Untyped = { name: z.string(), card, note: z.string().optional() };
  children.forEach(({ shape, container }, i) => {
    const of = zodOf(shape);
    const member = (name: string, value: z.ZodType) => z.object({ type: z.literal(childName(i) + name), value });
    fields[childName(i)] = {
      none: of,
      optional: of.optional(),
      list: z.array(of),
      record: z.record(z.string(), of),
      map: z.map(z.string(), of),
      union: z.union([member("Text", z.string()), member("Item", of)]),
      any: z.unknown(),
    }[container];
  });
  return isOpen ? z.object(fields).catchall(z.unknown()) : z.object(fields);
}

/** Where a value is sent, which decides how it can hide a secret. */
export interface Setting {
  readonly kind: SchemaKind | "any";
  /** A client sends all of a request that it has no codec for, except what a `toJSON` hides. */
  readonly isRequest: boolean;
  /** Whether the protocol must not carry `$unknown`. */
  readonly dropsUnknownFields: boolean;
}

/** A value as a program has it, and as it must arrive. */
export type Planted = readonly [given: unknown, shown: unknown];

/** Protobuf's field 1000, so that Protobuf over HTTP can carry it. */
const unknownField = Uint8Array.of(0xc2, 0x3e, secretMark.length, ...Buffer.from(secretMark));

/** Builds a value of a shape. */
export function plant(shape: Shape, setting: Setting): Planted {
  const { kind, isRequest, dropsUnknownFields } = setting;
  const isParsed = kind === "zod" && !isRequest;
  const selectsFields = (kind === "struct" || isParsed) && !shape.isOpen;
  const shown: Untyped = { name: publicMark, card: mask };
  const fields: Untyped = { name: publicMark, card: isParsed && shape.hasTransform ? secretMark : mask };
  shape.children.forEach((child, i) => {
    [fields[childName(i)], shown[childName(i)]] = plantChild(child, childName(i), setting);
  });
  if (selectsFields) fields.hash = secretMark;
  if (shape.isOpen && dropsUnknownFields && !isRequest) fields.$unknown = unknownField;
  // Where all own fields are sent, no getter is, and encoders refuse errors and tagged objects.
  const needsSelection = shape.style === "getters" || shape.style === "tagged" || shape.style === "error";
  // A client refuses an entity whose own fields are a valid request too, so half of them lack a required field.
  const storedName = isRequest && shape.hasTransform ? undefined : secretMark;
  return [represent(needsSelection && !selectsFields ? "instance" : shape.style, fields, storedName), shown];
}

function plantChild({ shape, container, hasToJson }: Child, name: string, outer: Setting): Planted {
  const setting: Setting = container === "any" ? { ...outer, kind: "any" } : outer;
  const [given, shown] = plant(shape, setting);
  const isUntyped = setting.kind === "any";
  const wrap = (value: unknown): unknown => {
    if (container === "list") return [value];
    // Protobuf has no `Map` in a value of any type.
    if (container === "map" && !isUntyped) return new Map([["key", value]]);
    if (container === "record" || container === "map") return { key: value };
    return container === "union" ? { type: `${name}Item`, value } : value;
  };
  const isCollection = container === "list" || container === "record" || container === "map";
  // CBOR and JSON call the `toJSON` of an object, but not that of an array or `Map`.
  const isLeftToEncoder = setting.isRequest && setting.kind !== "struct" && container !== "record";
  if (!hasToJson || !isCollection || isLeftToEncoder) return [wrap(given), wrap(shown)];
  const secretItems = wrap({ name: secretMark, card: secretMark }) as object;
  return [Object.assign(secretItems, { toJSON: () => wrap(given) }), wrap(shown)];
}

function represent(style: Shape["style"], fields: Untyped, storedName: string | undefined): object {
  const stored = { ...fields, name: storedName, card: secretMark, note: secretMark };
  const instanceOf = (prototype: object, own: object): object => Object.assign(Object.create(prototype) as object, own);
  switch (style) {
    case "literal":
      return fields;
    case "instance":
      return instanceOf({}, fields);
    case "getters": {
      const getters = Object.keys(fields).map((key) => [key, { get: () => fields[key] }]);
      return instanceOf(Object.defineProperties({}, Object.fromEntries(getters)), { stored });
    }
    case "tagged":
      return instanceOf({ [Symbol.toStringTag]: "Row" }, fields);
    case "error":
      return Object.assign(new Error(secretMark), fields);
    case "entity":
      return instanceOf({ toJSON: () => fields }, stored);
    case "masking literal":
      return { ...stored, toJSON: () => fields };
    case "wrapper":
      return { ...stored, toJSON: () => represent("entity", fields, storedName) };
  }
}
