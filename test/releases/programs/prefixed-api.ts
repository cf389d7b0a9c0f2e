// A contract for `pipit export --service-prefix` of 1.5. Both services have a method `list`, and the method
// `order` is named like a message.
import { service, unary } from "pipit";
import * as z from "zod";

export const Order = z.object({ item: z.string(), count: z.int() });

export const Orders = service("earlier.Orders", {
  list: unary(z.object({ item: z.string() }), z.object({ orders: z.array(Order) })),
  order: unary(Order, z.object({ total: z.int() })),
});

export const Webhooks = service("earlier.Webhooks", {
  list: unary(z.object({ events: z.array(z.string()) }), z.object({ urls: z.array(z.string()) })),
});
