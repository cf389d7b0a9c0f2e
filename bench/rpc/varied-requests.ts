import { variedText, withOrigins } from "../support/varied-text.ts";
import { type Order, sampleOrder } from "./system.ts";

/** The names of tiny calls. */
export const names: readonly string[] = Array.from({ length: 80 }, (_, i) => variedText(i, 3 + (i % 14)));

/** Orders of about 1 kB, with different text. */
export const orders: readonly Order[] = names.map((customer, i) =>
  withOrigins(i, { ...sampleOrder, id: sampleOrder.id + i, customer, note: variedText(i + 1, 33 + i) }),
);
