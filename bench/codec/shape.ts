/** Describes the type of a data set. Each peer derives its own schema from it. */
export type Shape = LeafShape | EnumShape | ListShape | RecordShape | StructShape | RefShape | OptionalShape;

export interface LeafShape {
  readonly kind: "bool" | "u32" | "i32" | "int" | "f64" | "u64" | "string" | "bytes";
}
export interface EnumShape {
  readonly kind: "enum";
  readonly name: string;
  readonly values: readonly string[];
}
export interface ListShape {
  readonly kind: "list";
  readonly of: Shape;
}
/** An object, or a `Map`, whose keys are strings that are known only at run time. */
export interface RecordShape {
  readonly kind: "record" | "map";
  readonly of: Shape;
}
export interface StructShape {
  readonly kind: "struct";
  readonly name: string;
  readonly fields: Readonly<Record<string, Shape>>;
}
/** Refers to a struct that contains this shape. */
export interface RefShape {
  readonly kind: "ref";
  readonly name: string;
}
/** A field of a struct that may be absent. Its key is then missing. */
export interface OptionalShape {
  readonly kind: "optional";
  readonly of: Shape;
}

/** All structs in a shape by name, the outermost first. */
export function structsIn(shape: Shape, found: Map<string, StructShape> = new Map()): Map<string, StructShape> {
  if (shape.kind === "struct") {
    if (found.has(shape.name)) return found;
    found.set(shape.name, shape);
    for (const field of Object.values(shape.fields)) structsIn(field, found);
  } else if ("of" in shape) structsIn(shape.of, found);
  return found;
}

/** All enumerations in a shape by name. */
export function enumsIn(shape: Shape): Map<string, EnumShape> {
  const fields = [...structsIn(shape).values()].flatMap((struct) => Object.values(struct.fields));
  const enums = fields.map((field) => ("of" in field ? field.of : field)).filter((field) => field.kind === "enum");
  return new Map(enums.map((one) => [one.name, one]));
}

/** How the values of a peer differ from plain ones. */
export interface Conversion {
  readonly enum?: (value: never, shape: EnumShape) => unknown;
  readonly int?: (value: never) => unknown;
  readonly u64?: (value: never) => unknown;
  readonly bytes?: (value: never) => unknown;
  /** Whether absent fields are `null`. */
  readonly absentAsNull?: boolean;
}

/**
 * Returns a copy of `value`, which has this shape, with some of its parts converted: from plain values to those that a peer needs, or back.
 */
export function convert(root: Shape, value: unknown, conversion: Conversion): unknown {
  const structs = structsIn(root);
  return walk(root, value);

  function walk(shape: Shape, at: unknown): unknown {
    switch (shape.kind) {
      case "list":
        return Array.from(at as Iterable<unknown>, (item) => walk(shape.of, item));
      case "record":
      case "map": {
        const entries = at instanceof Map ? [...at] : Object.entries(at as object);
        const walked = entries.map(([key, item]): [string, unknown] => [String(key), walk(shape.of, item)]);
        return shape.kind === "map" ? new Map(walked) : Object.fromEntries(walked);
      }
      case "ref":
        return walk(structs.get(shape.name) ?? unknownName(shape.name), at);
      case "optional":
        return at === undefined || at === null ? undefined : walk(shape.of, at);
      case "struct": {
        const made: Record<string, unknown> = {};
        for (const [name, field] of Object.entries(shape.fields)) {
          const item = walk(field, (at as Record<string, unknown>)[name]);
          if (item !== undefined) made[name] = item;
          else if (conversion.absentAsNull === true) made[name] = null;
        }
        return made;
      }
      case "enum":
        return conversion.enum === undefined ? at : conversion.enum(at as never, shape);
      case "int":
      case "u64":
      case "bytes":
        return conversion[shape.kind]?.(at as never) ?? at;
      default:
        return at;
    }
  }
}

function unknownName(name: string): never {
  throw new Error(`No struct called ${name} encloses a reference to it`);
}
