import * as c from "@pipit/codec";
import { oneway, type Service, service, unary } from "@pipit/core";
import * as z from "zod";

interface Tree {
  size: number;
  children: Tree[];
}
const Tree: c.Codec<Tree> = c.struct({ size: c.u8, children: c.array(c.lazy(() => Tree)) }, { name: "Tree" });
const Scalars = c.struct(
  { id: c.u64, big: c.uint, price: c.f64, ratio: c.f32, at: c.date, key: c.uuid, data: c.bytes, text: c.string },
  { name: "Scalars" },
);
const Item = c.struct({ sku: c.string }, { name: "Item" });
const Containers = c.struct(
  {
    stock: c.map(c.string, c.u32),
    point: c.tuple([c.f64, c.string]),
    nothing: c.tuple([]),
    tags: c.set(c.string),
    prices: c.record(c.f64),
    note: c.nullable(c.string),
    gift: c.nullable(Item),
    count: c.optional(c.u32, { default: 1 }),
    state: c.openEnumeration({ open: 0, paid: 1 }),
    size: c.enumeration(["small", "large"]),
    payment: c.union({ cash: c.f64, voucher: Item }),
    namesake: c.struct({ line: c.u8 }, { name: "Item" }),
    tree: Tree,
  },
  { name: "Containers" },
);
const Place = z.object({
  height: z.number(),
  position: z.tuple([z.number(), z.number()]),
  name: z.string().nullable(),
  at: z.date(),
  ids: z.array(z.bigint()),
});
const Receipt = c.struct({ number: c.u32 });
const errors = { soldOut: c.struct({ left: c.u32 }), closed: c.struct({ until: c.date }) };

/** A contract with every kind of type. Two methods share their errors and an unnamed reply, and two types have the same name. */
export const Shop: Service = service("shop.Shop", {
  scalars: unary(Scalars, Scalars),
  containers: unary(Containers, Containers),
  zod: unary(Place, Place, { doc: "Saves a place.\nReturns it unchanged." }),
  reserve: unary(Item, Receipt, { errors, idempotency: "once" }),
  release: unary(Item, Receipt, { errors }),
  remove: unary(Item, z.void()),
  untyped: unary(),
  log: oneway(Item),
});
