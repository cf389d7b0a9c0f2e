import { serverStream, service, unary } from "pipit";
import { z } from "zod";

export const Order = z.object({
  id: z.bigint(),
  count: z.int().min(1),
  createdAt: z.date(),
  status: z.enum(["open", "paid"]),
  note: z.string().nullable().default(null),
});

export const Shop = service("shop.Shop", {
  next: unary(Order, Order, { doc: 'Returns the next order.\nText only: """ */ C:\\users\\x \\' }),
  repeat: serverStream(Order, Order),
});
