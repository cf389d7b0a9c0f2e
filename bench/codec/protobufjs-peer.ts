import protobuf from "protobufjs";
import type { Peer } from "./peer.ts";
import { type EnumShape, type Shape, convert, enumsIn, structsIn } from "./shape.ts";

/** The class that protobufjs uses for 64-bit integers. */
const Long = protobuf.util.Long as unknown as {
  fromNumber(value: number): object;
  fromString(value: string, unsigned: boolean): object;
};

const toNumber = { enum: (item: string, { values }: EnumShape): number => values.indexOf(item) };
const toName = { enum: (item: number, { values }: EnumShape): unknown => values[item] };

/** protobufjs with reflection. It generates the same code at run time that its static mode has in files. */
export const protobufjsPeer: Peer = {
  name: "protobufjs",
  prepare(shape, value) {
    const { message, wrapped } = messageOf(shape);
    const root = protobuf.Root.fromJSON({ nested: nestedTypes(message) });
    const type = root.lookupType(message.name);
    const long = {
      int: (item: number) => Long.fromNumber(item),
      u64: (item: bigint) => Long.fromString(String(item), true),
    };
    const plain = { int: Number, u64: (item: object) => BigInt(String(item)), ...toName };
    const input = convert(shape, value, { ...toNumber, ...long });
    const writer = protobuf.Writer.create();
    return {
      input: wrapped ? { v: input } : input,
      encode: (given: Record<string, unknown>) => type.encode(given, writer.reset()).finish(true),
      decode: (bytes) => type.decode(bytes),
      restore: (decoded) => convert(shape, wrapped ? (decoded as { v: unknown }).v : decoded, plain),
    };
  },
};

/** Protobuf can encode only messages. So a list, text or map becomes the single field of one. */
function messageOf(shape: Shape): { message: Shape & { kind: "struct" }; wrapped: boolean } {
  if (shape.kind === "struct") return { message: shape, wrapped: false };
  return { message: { kind: "struct", name: "Wrapper", fields: { v: shape } }, wrapped: true };
}

const scalarNames = {
  bool: "bool",
  u32: "uint32",
  i32: "sint32",
  int: "sint64",
  f64: "double",
  u64: "uint64",
  string: "string",
  bytes: "bytes",
} as const;

function nestedTypes(message: Shape): Record<string, protobuf.AnyNestedObject> {
  const nested: Record<string, protobuf.AnyNestedObject> = {};
  for (const { name, fields } of structsIn(message).values()) {
    const made = Object.entries(fields).map(([key, field], i) => {
      const inner = "of" in field ? field.of : field;
      const type = "name" in inner ? inner.name : scalarNames[inner.kind as keyof typeof scalarNames];
      const rule = field.kind === "list" ? { rule: "repeated" } : {};
      return [key, { id: i + 1, type, ...rule, ...(field.kind === "record" ? { keyType: "string" } : {}) }];
    });
    nested[name] = { fields: Object.fromEntries(made) as Record<string, protobuf.IField> };
  }
  for (const { name, values } of enumsIn(message).values()) {
    nested[name] = { values: Object.fromEntries(values.map((value, i) => [value, i])) };
  }
  return nested;
}
