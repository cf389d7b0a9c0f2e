import { array, date, i64, oneway, optional, serverStream, service, string, struct, u32, unary } from "pipit";

const Order = struct({ id: i64, placedAt: date });

export const Shop = service("test.Shop", {
  get: unary(struct({ id: i64, since: optional(date) }), Order, { errors: { gone: struct({ reason: string }) } }),
  find: unary<{ stock: Map<string, number>; tag: Uint8Array }, string | undefined>(),
  list: unary(struct({ limit: u32, after: optional(i64) }), struct({ ids: array(i64), next: optional(i64) })),
  count: unary(struct({}), u32),
  add: unary(struct({ sku: string }), u32, { errors: { soldOut: struct({ left: u32 }) } }),
  note: oneway(string),
  watch: serverStream(u32, Order, { errors: { closed: struct({ reason: string }) } }),
});
