import { serverStream, service, string, struct, u32, unary } from "pipit";
import { grpc } from "pipit/grpc";

// Names are matched with those of quotes.proto: priceCents is price_cents, and getPrice is GetPrice.
const Price = struct({ symbol: string, priceCents: u32 });

export const Quotes = service("quotes.Quotes", {
  getPrice: unary(struct({ symbol: string }), Price, { idempotency: "safe" }),
  listPrices: serverStream(struct({}), Price),
});

export const transport = grpc({ proto: new URL("quotes.proto", import.meta.url) });
