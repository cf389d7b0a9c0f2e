// A contract with what `pipit export` of 1.3 takes. `MAX_NAME` makes a breaking change.
import { array, bidi, checked, optional, serverStream, service, string, struct, u32, unary } from "pipit";
import * as z from "zod";

export const Status = z.enum(["in_stock", "sold_out"]);
export const Query = z.object({
  name: z
    .string()
    .min(1)
    .max(Number(process.env["MAX_NAME"] ?? 50)),
  limit: z.int().min(1).default(20),
  status: Status.optional(),
  sort: z.enum(["Price", "name-desc"]).default("Price"),
  note: z.string().nullable().default(null),
  tags: z.array(z.string()).max(10).default([]),
});
export const Product = z.object({
  id: z.int64(),
  views: z.uint64(),
  name: z.string().refine((name) => name.trim() === name),
  price: z.number(),
  isNew: z.boolean(),
  status: Status,
  addedAt: z.date(),
  image: z.instanceof(Uint8Array),
  stock: z.record(z.string(), z.int()),
  maker: z.object({ name: z.string() }).meta({ id: "Maker" }).optional(),
  sizes: z.array(z.object({ label: z.string() })),
  extra: z.unknown(),
});

export const Catalog = service("earlier.Catalog", {
  find: unary(Query, Product, { idempotency: "safe", doc: "Finds a product by its name." }),
  save: unary(Product, z.object({}), { idempotency: "once", errors: { taken: z.object({ by: z.string() }) } }),
  watch: serverStream(Query, Product),
});

export const Line = struct({ item: string, count: u32, notes: array(string), code: optional(string) });
export const Carts = service("earlier.Carts", {
  add: unary(checked(struct({ item: string }), z.object({ item: z.string().min(1) })), Line),
  edit: bidi(Line, Line),
});
