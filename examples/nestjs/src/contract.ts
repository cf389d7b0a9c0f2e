import { f64, type Infer, service, string, struct, u32, unary } from "pipit";

export const Product = struct({ sku: string, available: u32, cents: u32 });
export type Product = Infer<typeof Product>;

export const QuoteRequest = struct({ sku: string, quantity: f64 });
export type QuoteRequest = Infer<typeof QuoteRequest>;

export const Quote = struct({ totalCents: f64 });
export type Quote = Infer<typeof Quote>;

/** Every method declares this error, which carries an `HttpException`. Its body is JSON. */
export const errors = { http: struct({ status: u32, body: string }) };

export const Inventory = service("shop.Inventory", {
  getProduct: unary(string, Product, { idempotency: "safe", errors }),
  quote: unary(QuoteRequest, Quote, { idempotency: "safe", errors }),
});
