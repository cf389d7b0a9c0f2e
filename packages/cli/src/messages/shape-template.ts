import { isTemporalType, leafJsonSchemas, type TemporalType, unknownKey } from "@pipit/codec/internal";
import type { Shape } from "@pipit/core/internal";
import { asShape, definitionOf, intersectedOf, isJsonObject, itemOf, memberOf, optionsOf, valuesOf } from "./shapes.ts";

/** The number of values after which optional parts are omitted, to keep the template small. */
const enoughValues = 500;
/** The number of values after which the command fails, since a few definitions can require billions. */
const maxValues = 100_000;
/** The total JSON length of the visited shapes after which the command fails, since a large shape can be repeated. */
const maxVisitedChars = 30_000_000;

const formatSamples: ReadonlyMap<unknown, string> = new Map([
  ["date-time", "1970-01-01T00:00:00.000Z"],
  ["date", "1970-01-01"],
  ["duration", "PT0S"],
  ["email", "user@example.com"],
  ["hostname", "example.com"],
  ["ipv4", "192.0.2.1"],
  ["ipv6", "2001:db8::1"],
  ["uri", "https://example.com"],
  ["uuid", "00000000-0000-0000-0000-000000000000"],
]);

/**
 * A JSON message to fill in, with one item per list and all optional fields. It may violate a length, a pattern or a
 * refinement. It lacks the fields that are files. Undefined if JSON has no such message, as for a list that needs a file.
 *
 * @throws RangeError if the required parts are too many or too large
 */
export function templateOfShape(shape: Shape): unknown {
  return new Template(shape).value(shape);
}

/** A valid text of a Temporal class. */
export function sampleOfTemporal(type: TemporalType): unknown {
  return (leafJsonSchemas[type]["examples"] as readonly string[])[0];
}

class Template {
  readonly #root: Shape;
  /** The shapes that enclose the sample being built, to detect recursion. */
  readonly #open = new Set<Shape>();
  #count = 0;
  #visitedChars = 0;

  constructor(root: Shape) {
    this.#root = root;
  }

  /** A sample, or undefined if the shape has no JSON value that does not contain an enclosing shape. */
  value(shape: Shape): unknown {
    if (++this.#count > maxValues) throw new RangeError(`The template would have over ${maxValues} values`);
    if (this.#open.has(shape)) return undefined;
    this.#visitedChars += JSON.stringify(shape).length;
    if (this.#visitedChars > maxVisitedChars) throw new RangeError("The request's schema is too large for a template");
    this.#open.add(shape);
    const value = this.#sample(shape);
    this.#open.delete(shape);
    return value;
  }

  #sample(shape: Shape): unknown {
    if (shape.$ref !== undefined) return this.value(definitionOf(this.#root, shape.$ref));
    const values = valuesOf(shape);
    if (values !== undefined) return values[0];
    const options = optionsOf(shape);
    if (options !== undefined) return this.#firstOption(options);
    const intersected = intersectedOf(shape);
    if (intersected !== undefined) return intersected.map((part) => this.value(part)).reduce(merge, {});
    const mark = shape["x-type"];
    if (mark === "file") return undefined;
    if (isTemporalType(mark)) return sampleOfTemporal(mark);
    if (mark === "bigint") return "0";
    if (mark === "set" || mark === "map") return [];
    switch (shape.type) {
      case "object":
        return this.#object(shape);
      case "array":
        return this.#array(shape);
      case "string":
        return sampleText(shape);
      case "integer":
      case "number":
        return numberWithin(shape);
      case "boolean":
        return false;
      case "null":
        return null;
      default:
        return {};
    }
  }

  #firstOption(options: readonly Shape[]): unknown {
    if (this.#count >= enoughValues && options.some(({ type }) => type === "null")) return null;
    for (const option of [...options].sort((a, b) => rankOf(a) - rankOf(b))) {
      const value = this.value(option);
      if (value !== undefined) return value;
    }
    return undefined;
  }

  #object(shape: Shape): unknown {
    const required = new Set(shape.required);
    const keys = new Set([...Object.keys(shape.properties ?? {}), ...required]);
    if (keys.size === 0 && takesAnyKey(shape)) keys.add("key");
    const members: [string, unknown][] = [];
    for (const key of keys) {
      const member = memberOf(shape, key);
      if (member["x-type"] === "file" || key === unknownKey) continue;
      const value = required.has(key) ? this.value(member) : this.#optional(member);
      if (value !== undefined) members.push([key, value]);
      else if (required.has(key)) return undefined;
    }
    return Object.fromEntries(members);
  }

  #array(shape: Shape): unknown {
    const { prefixItems, minItems = 0, maxItems = Number.POSITIVE_INFINITY } = shape;
    const length = Math.min(maxItems, Math.max(minItems, prefixItems?.length ?? 1));
    const items: unknown[] = [];
    while (items.length < length) {
      const isRequired = items.length < minItems;
      const item = itemOf(shape, items.length);
      const value = isRequired ? this.value(item) : this.#optional(item);
      if (value === undefined) return isRequired ? undefined : items;
      items.push(value);
    }
    return items;
  }

  #optional(shape: Shape): unknown {
    return this.#count < enoughValues ? this.value(shape) : undefined;
  }
}

/** A string of the shape's format. A codec describes a Temporal class by an example, and a bigint by its digits. */
function sampleText({
  format,
  examples,
  pattern,
}: Shape & { examples?: readonly unknown[]; pattern?: string }): unknown {
  if (pattern === leafJsonSchemas.u64["pattern"] || pattern === leafJsonSchemas.i64["pattern"]) return "0";
  return formatSamples.get(format) ?? examples?.[0] ?? "";
}

/** Orders the members of a union. Plain JSON comes before a date or bigint, whose text another member may claim. */
function rankOf(option: Shape): number {
  if (option.type === "null" || option["x-type"] === "undefined") return 2;
  return option["x-type"] === undefined ? 0 : 1;
}

/** Whether an object is a record whose keys have no constraint. */
function takesAnyKey({ additionalProperties, propertyNames = {} }: Shape): boolean {
  const hasValueType = Object.keys(asShape(additionalProperties)).length > 0;
  const { type = "string", ...constraints } = propertyNames;
  return hasValueType && type === "string" && Object.keys(constraints).length === 0;
}

/** Zero if the bounds allow it, and otherwise a number at a bound. */
function numberWithin(shape: Shape): number {
  const { minimum = -Infinity, maximum = Infinity, exclusiveMinimum = -Infinity, exclusiveMaximum = Infinity } = shape;
  const isWithin = (n: number): boolean => n >= minimum && n <= maximum && n > exclusiveMinimum && n < exclusiveMaximum;
  const lowest = Math.max(minimum, exclusiveMinimum);
  const highest = Math.min(maximum, exclusiveMaximum);
  const nearBound = lowest >= 0 ? [lowest, lowest + 1] : [highest, highest - 1];
  return [0, ...nearBound, (lowest + highest) / 2].find(isWithin) ?? 0;
}

/** Combines the samples of two members of an intersection. */
function merge(first: unknown, second: unknown): unknown {
  if (first === undefined || second === undefined) return undefined;
  if (!isJsonObject(first)) return first;
  if (!isJsonObject(second)) return second;
  const members = new Map(Object.entries(first));
  for (const [key, value] of Object.entries(second)) {
    members.set(key, members.has(key) ? merge(members.get(key), value) : value);
  }
  return Object.fromEntries(members);
}
