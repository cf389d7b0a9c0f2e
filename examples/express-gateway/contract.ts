import { array, service, string, struct, u32, unary } from "pipit";

const Sku = struct({ sku: string }, { name: "Sku" });
const Product = struct({ sku: string, available: u32 }, { name: "Product" });
const Wishlist = struct({ user: string, skus: array(string) }, { name: "Wishlist" });
const errors = { unknownProduct: Sku };

/** All methods of the inventory service. */
export const Shop = service("shop.Shop", {
  getProduct: unary(Sku, Product, { access: "public", idempotency: "safe", errors }),
  addToWishlist: unary(Sku, Wishlist, { access: "user", idempotency: "idempotent", errors }),
  setStock: unary(Product, Product, { access: ["staff"], idempotency: "idempotent" }),
});

/** The methods that the gateway exposes. Only internal services can call the others. */
export const PublicShop = service(Shop.name, {
  getProduct: Shop.methods.getProduct,
  addToWishlist: Shop.methods.addToWishlist,
});
