import { createServer, shutdownOnSignals } from "pipit";
import { Shop } from "./contract.ts";

const stock = new Map([["tea", 3]]);
const wishlists = new Map<string, Set<string>>();

const server = createServer({
  // This service trusts `x-user`, so only the gateway and other internal services may reach its port.
  identify: ({ metadata }) => metadata.text("x-user"),
  publicMethods: [[Shop, "getProduct"]],
}).handle(Shop, {
  getProduct({ sku }, context) {
    const available = stock.get(sku);
    if (available === undefined) throw context.error("unknownProduct", { sku });
    return { sku, available };
  },
  addToWishlist({ sku }, context) {
    if (!stock.has(sku)) throw context.error("unknownProduct", { sku });
    const { user } = context;
    const skus = wishlists.get(user) ?? new Set();
    wishlists.set(user, skus.add(sku));
    return { user, skus: [...skus] };
  },
  setStock(product) {
    stock.set(product.sku, product.available);
    return product;
  },
});

const { port } = await server.listen({ host: "127.0.0.1", port: process.env.INVENTORY_PORT ?? 50051 });
shutdownOnSignals(server);
console.log(`Listening on port ${port}`);
