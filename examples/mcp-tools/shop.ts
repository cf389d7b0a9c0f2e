import { createServer, memoryReplyStore, RpcError, service, unary } from "pipit";
import { httpHandler } from "pipit/http";
import * as z from "zod";

const Sku = z.object({ sku: z.string().max(20) });
export const Shop = service("example.Shop", {
  price: unary(Sku, z.number(), { access: "public", doc: "Returns a price in cents." }),
  order: unary(Sku.extend({ at: z.date() }), z.string(), {
    access: "user",
    doc: "Orders a product for a delivery time.",
    idempotency: "once",
  }),
  remove: unary(Sku, z.boolean(), { access: "user" }),
});

const users = new Map([["Bearer s3cret", "ada"]]);
const prices = new Map([["tea", 450]]);
export const server = createServer({
  // This shop keeps its data in memory. With a database, use `databaseReplyStore`.
  replyStore: memoryReplyStore(),
  identify: ({ metadata }) => users.get(metadata.text("authorization") ?? ""),
  publicMethods: ["declared"],
}).handle(Shop, {
  price({ sku }) {
    const cents = prices.get(sku);
    if (cents === undefined) throw new RpcError("not_found", "No such product");
    return cents;
  },
  order: ({ sku, at }, { user }) => `${user} gets ${sku} at ${at.toJSON()}`,
  remove: ({ sku }) => prices.delete(sku),
});
export const rpc = httpHandler(server);
