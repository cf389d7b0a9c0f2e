import { temporalTypes } from "@pipit/codec/internal";
import type { Shape } from "@pipit/core/internal";
import { format, type SourceText, surround } from "../text/source-text.ts";
import { asShape, definitionOf, intersectedOf, optionsOf, valuesOf } from "./shapes.ts";

/** The number of parts after which the others are `unknown`, since a few definitions can expand to billions. */
const maxParts = 5000;
/** The total JSON length of the visited shapes after which the others are `unknown`, since a large shape can be repeated. */
const maxVisitedChars = 10_000_000;

/** TypeScript's types, by a shape's `x-type` or `type`. */
const typeNames: ReadonlyMap<unknown, string> = new Map([
  ["string", "string"],
  ["number", "number"],
  ["integer", "number"],
  ["boolean", "boolean"],
  ["null", "null"],
  ["undefined", "undefined"],
  ["bigint", "bigint"],
  ["date", "Date"],
  ["file", "File"],
  ["uint8array", "Uint8Array"],
  ["set", "Set<unknown>"],
  ["map", "Map<unknown, unknown>"],
  ...temporalTypes.map((type) => [type, type] as const),
]);

/** The TypeScript type of a shape. A recursive part is `unknown`. A server's text appears only as identifiers or JSON. */
export function typeOfShape(shape: Shape): SourceText {
  return new TypeWriter(shape).type(shape);
}

class TypeWriter {
  readonly #root: Shape;
  /** The shapes that enclose the type being written, to detect recursion. */
  readonly #open = new Set<Shape>();
  #count = 0;
  #visitedChars = 0;

  constructor(root: Shape) {
    this.#root = root;
  }

  type(shape: Shape): SourceText {
    if (this.#open.has(shape) || ++this.#count > maxParts || this.#visitedChars > maxVisitedChars) return "unknown";
    this.#visitedChars += JSON.stringify(shape).length;
    this.#open.add(shape);
    const text = this.#write(shape);
    this.#open.delete(shape);
    return text;
  }

  #write(shape: Shape): SourceText {
    if (shape["x-type"] !== undefined) return typeNames.get(shape["x-type"]) ?? "unknown";
    if (shape.$ref !== undefined) return this.type(definitionOf(this.#root, shape.$ref));
    const values = valuesOf(shape);
    if (values !== undefined) return values.map((value) => JSON.stringify(value)).join(" | ") || "never";
    const options = optionsOf(shape);
    if (options !== undefined) return this.#join(options, " | ") || "never";
    const intersected = intersectedOf(shape);
    if (intersected !== undefined) return `(${this.#join(intersected, ") & (")})`;
    if (shape.type === "array") return this.#array(shape);
    if (shape.type === "object") return this.#object(shape);
    return typeNames.get(shape.type) ?? "unknown";
  }

  #join(shapes: readonly Shape[], separator: string): string {
    return shapes.map((shape) => format(this.type(shape))).join(separator);
  }

  #array({ prefixItems, items, minItems }: Shape): SourceText {
    const list = surround("Array<", this.type(asShape(items)), ">");
    if (prefixItems === undefined) return list;
    const requiredCount = minItems ?? prefixItems.length;
    const members = prefixItems.map((item, index) => surround("", this.type(item), index < requiredCount ? "" : "?"));
    if (typeof items === "object") members.push(surround("...", list, ""));
    return { open: "[", members, close: "]" };
  }

  #object({ properties, required = [], additionalProperties }: Shape): SourceText {
    if (properties === undefined) return surround("Record<string, ", this.type(asShape(additionalProperties)), ">");
    const requiredKeys = new Set(required);
    const members = Object.entries(properties).map(([key, member]) => {
      const name = /^[a-z_$][\w$]*$/i.test(key) ? key : JSON.stringify(key);
      return surround(requiredKeys.has(key) ? `${name}: ` : `${name}?: `, this.type(member), "");
    });
    return { open: "{", members, close: "}" };
  }
}
