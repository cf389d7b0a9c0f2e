import * as p from "pipit";

const point = p.struct({ x: p.f64, y: p.f64 });
type Tree = { name: string; children: Tree[] };
const tree: p.Codec<Tree> = p.struct({ name: p.string, children: p.array(p.lazy(() => tree)) }) as never;

/** Each type with some of its values. */
export const types: Readonly<Record<string, readonly [codec: p.Codec<unknown>, ...values: readonly unknown[]]>> = {
  bool: [p.bool, true, false],
  u8: [p.u8, 0, 255],
  u16: [p.u16, 65_535],
  u32: [p.u32, 4_294_967_295],
  u64: [p.u64, 0n, 18_446_744_073_709_551_615n],
  i8: [p.i8, -128],
  i16: [p.i16, -32_768],
  i32: [p.i32, -2_147_483_648],
  i64: [p.i64, -9_223_372_036_854_775_808n],
  uint: [p.uint, 9_007_199_254_740_991],
  int: [p.int, -9_007_199_254_740_991],
  f32: [p.f32, 1.5, Number.NEGATIVE_INFINITY],
  f64: [p.f64, Math.PI, -0],
  string: [p.string, "", "Grüße, 世界 🐦", "long ".repeat(100)],
  bytes: [p.bytes, Uint8Array.of(1, 2, 3)],
  date: [p.date, new Date(0), new Date("2026-12-23T18:00:00.123Z")],
  uuid: [p.uuid, "123e4567-e89b-12d3-a456-426614174000"],
  any: [p.any, { a: [1, -2.5, "x", null, true], b: { c: Uint8Array.of(9) }, d: 12n ** 20n, e: new Date(5) }],
  nullable: [p.nullable(p.u8), null, 7],
  array: [p.array(p.u32), [], [1, 2, 3], Array.from({ length: 300 }, (_, i) => i * i)],
  "array of floats": [p.array(p.f64), [0.1, 0.2, 1e300]],
  "array of texts": [p.array(p.string), ["a", "b", "a", "a"]],
  "array of structs": [p.array(point), Array.from({ length: 50 }, (_, i) => ({ x: i, y: -i / 3 }))],
  set: [p.set(p.string), new Set(["a", "b"])],
  map: [p.map(p.u32, p.string), new Map([[1, "one"]])],
  record: [p.record(p.bool), { yes: true, no: false }],
  tuple: [p.tuple([p.u8, p.string]), [1, "a"]],
  struct: [
    p.struct({ id: p.u32, note: p.optional(p.string), count: p.optional(p.u8, { default: 3 }), at: point }),
    { id: 1, count: 3, at: { x: 0, y: 1 } },
    { id: 2, note: "n", count: 9, at: { x: 0.5, y: 1 } },
  ],
  enumeration: [p.enumeration(["red", "blue"]), "red", "blue"],
  union: [
    p.union({ circle: point, none: p.bool }),
    { type: "circle", value: { x: 1, y: 2 } },
    { type: "none", value: true },
  ],
  "typed array": [p.typedArray(Float32Array), Float32Array.of(1, 2.5)],
  lazy: [tree, { name: "a", children: [{ name: "b", children: [] }] }] as never,
};
