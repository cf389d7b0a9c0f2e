import { boxedWords, chargeMemory } from "../bytes/decoded-size.ts";
import { denseListOf } from "../kinds/array.ts";
import type { Node } from "../engine/node.ts";
import type { LeafType } from "../engine/schema.ts";
import type { DenseList } from "../lists/dense-list.ts";

type NeverWidened = "bool" | "u64" | "i64" | "int64String" | "f64" | "string" | "bytes" | "date" | "uuid" | "any";

/** For each number type, the wider types that can hold all its values. */
const widerTypes: Readonly<Record<string, string>> = {
  u8: "u16 u32 u64 i16 i32 i64 uint int f32 f64",
  u16: "u32 u64 i32 i64 uint int f32 f64",
  u32: "u64 i64 uint int f64",
  uint: "u64 i64 int f64",
  i8: "i16 i32 i64 int f32 f64",
  i16: "i32 i64 int f32 f64",
  i32: "i64 int f64",
  int: "i64 f64",
  f32: "f64",
} satisfies Record<Exclude<LeafType, NeverWidened>, string>;

/** Whether the reader's type `to` can hold all values of the writer's type `from`. */
export function widens(from: string, to: string): boolean {
  return widerTypes[from]?.split(" ").includes(to) === true;
}

/** Returns a decoder that reads the writer's numbers as the reader's wider type, converting to bigint if needed. */
export function widened(writer: Node, { kind }: Node): Node {
  if (kind !== "u64" && kind !== "i64") return writer;
  const list = denseListOf(writer) as DenseList;
  const words = boxedWords(kind);
  const toBigint = (value: number): bigint => {
    chargeMemory(words);
    return BigInt(value);
  };
  return {
    ...writer,
    decode: (from, head) => toBigint(writer.decode(from, head) as number),
    denseList: { ...list, read: (from, n) => (list.read(from, n) as number[]).map(toBigint) },
  };
}
