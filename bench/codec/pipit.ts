import {
  type AnyCodec,
  type Codec,
  array,
  bool,
  bytes,
  enumeration,
  f64,
  i32,
  int,
  lazy,
  map,
  optional,
  record,
  string,
  struct,
  u32,
  u64,
} from "@pipit/codec";
import type { Peer, Prepared } from "./peer.ts";
import type { Shape } from "./shape.ts";

/** Pipit with a schema and generated code. */
export const pipit: Peer = {
  name: "Pipit",
  prepare: (shape, value) => prepared(value, codecOf(shape) as Codec<unknown>),
};

function prepared(value: unknown, codec: Codec<unknown>): Prepared {
  return {
    input: value,
    encode: (input: unknown) => codec.encode(input, { copy: false }),
    encodeCopy: (input: unknown) => codec.encode(input),
    decode: (encoded) => codec.decode(encoded),
  };
}

const leaves = { bool, u32, i32, int, f64, u64, string, bytes };

/** The codec for a shape. `enclosing` has the structs that contain it, for recursion. */
function codecOf(shape: Shape, enclosing: ReadonlyMap<string, () => AnyCodec> = new Map()): AnyCodec {
  switch (shape.kind) {
    case "list":
      return array(codecOf(shape.of, enclosing));
    case "record":
      return record(codecOf(shape.of, enclosing));
    case "map":
      return map(string, codecOf(shape.of, enclosing));
    case "enum":
      return enumeration(shape.values);
    case "ref":
      return lazy(enclosing.get(shape.name) ?? (() => unknownName(shape.name)));
    case "optional":
      throw new Error("Only the field of a struct is optional");
    case "struct": {
      const within = new Map([...enclosing, [shape.name, (): AnyCodec => made]]);
      const fields = Object.entries(shape.fields).map(([name, field]) => [
        name,
        field.kind === "optional" ? optional(codecOf(field.of, within)) : codecOf(field, within),
      ]);
      const made = struct(Object.fromEntries(fields) as Record<string, AnyCodec>) as AnyCodec;
      return made;
    }
    default:
      return leaves[shape.kind];
  }
}

function unknownName(name: string): never {
  throw new Error(`No struct called ${name} encloses a reference to it`);
}
