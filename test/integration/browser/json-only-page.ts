// A contract with every kind of schema. json-only.test.ts serves it, and also bundles this file as the client.
import { serverStream, service, unary } from "pipit";
import * as c from "pipit/codec";
import * as z from "zod";

export { createFetchClient } from "pipit/http/client";

interface Tree {
  readonly children: readonly Tree[];
}
const Tree: c.CodecOf<{ input: Tree; output: Tree }> = c.struct({ children: c.array(c.lazy(() => Tree)) });

export const Everything = c.struct({
  small: c.tuple([c.u8, c.u16, c.u32, c.uint, c.i8, c.i16, c.i32, c.int, c.f32, c.f64]),
  large: c.tuple([c.u64, c.i64, c.uint64, c.int64, c.int64String]),
  scalars: c.tuple([c.bool, c.string, c.bytes, c.uuid, c.date, c.any, c.cbor({ deterministic: true })]),
  collections: c.tuple([c.set(c.u8), c.map(c.u8, c.string), c.record(c.bool), c.typedArray(Float64Array)]),
  choices: c.tuple([c.enumeration(["a", "b"]), c.openEnumeration({ NONE: 0 }), c.union({ text: c.string })]),
  nothing: c.nullable(c.string),
  tree: Tree,
  message: c.message({ at: c.timestamp, count: c.implicit(c.i32) }),
  tags: c.optional(c.array(c.string), { default: () => ["new"] }),
});

const Capitals = z.string().transform((text) => text.toUpperCase());

export const Shop = service("shop.Shop", {
  echo: unary(Everything, Everything),
  zod: unary(z.string(), Capitals),
  checked: unary(c.string, c.checked(c.string, Capitals)),
  untyped: unary<unknown, unknown>(),
  count: serverStream(c.u32, c.u32, { errors: { done: c.struct({ total: c.u64 }) } }),
});
