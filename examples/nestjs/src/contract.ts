import { type Infer, service, string, struct, u32, unary } from "pipit";

export const Reservation = struct({ sku: string, quantity: u32 });
export type Reservation = Infer<typeof Reservation>;

export const Stock = struct({ sku: string, available: u32 });
export type Stock = Infer<typeof Stock>;

export const Inventory = service("shop.Inventory", {
  getStock: unary(struct({ sku: string }), Stock, { idempotency: "safe" }),
  reserve: unary(Reservation, Stock),
});
