import { array, createServer, forwardedUser, shutdownOnSignals, string, struct } from "pipit";
import { Shop } from "./contract.ts";

const User = struct({ id: string, roles: array(string) });

const stock = new Map([["tea", 3]]);
const wishlists = new Map<string, Set<string>>();

const server = createServer({
  // Every program on this machine passes for the gateway. Between machines, check the client's certificate here.
  authenticate: ({ address }) => address.startsWith("127.0.0.1:") && "gateway",
  identify: forwardedUser(User, { from: ["gateway"] }),
  publicMethods: ["declared"],
}).handle(Shop, {
  getProduct({ sku }, context) {
    const available = stock.get(sku);
    if (available === undefined) throw context.error("unknownProduct", { sku });
    return { sku, available };
  },
  addToWishlist({ sku }, context) {
    if (!stock.has(sku)) throw context.error("unknownProduct", { sku });
    const user = context.user.id;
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
