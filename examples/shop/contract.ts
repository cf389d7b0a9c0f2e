// contract.ts
import { serverStream, service, unary } from "pipit";
import * as z from "zod";

declare module "pipit" {
  interface MethodMeta {
    role: "anyone" | "customer" | "admin";
  }
}

const Name = z.string().min(1).max(100);
const Product = z.object({ name: Name, cents: z.int().positive() });
const Order = z.object({ id: z.int(), item: Name, cents: z.int() });

export const Shop = service("example.Shop", {
  product: unary(z.object({ name: Name }), Product, {
    idempotency: "safe",
    timeoutMs: 5_000,
    meta: { role: "anyone" },
    errors: { unknownProduct: z.object({ name: Name }) },
  }),
  setPrice: unary(Product, z.object({}), { meta: { role: "admin" } }),
  buy: unary(z.object({ item: Name }), Order, {
    idempotency: "once",
    meta: { role: "customer" },
    errors: { soldOut: z.object({}) },
  }),
  stock: serverStream(z.object({ item: Name }), z.int(), {
    subscription: true, // never ends by itself
    meta: { role: "customer" },
  }),
  orders: unary(z.object({}), z.array(Order), {
    idempotency: "safe",
    meta: { role: "customer" },
  }),
});
