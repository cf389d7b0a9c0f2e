import { createServer, RpcError, shutdownOnSignals } from "pipit";
import { Quotes, transport } from "./contract.ts";

const prices = new Map([
  ["ACME", 1250],
  ["PIPIT", 990],
]);

const server = createServer().handle(Quotes, {
  getPrice({ symbol }) {
    const priceCents = prices.get(symbol);
    if (priceCents === undefined) throw new RpcError("not_found", `Unknown symbol ${symbol}`);
    return { symbol, priceCents };
  },
  async *listPrices() {
    for (const [symbol, priceCents] of prices) yield { symbol, priceCents };
  },
});
const { port } = await server.listen({ port: process.env.PORT ?? 50051, transport });
shutdownOnSignals(server);
console.log(`Listening on port ${port}`);
