import { createClient, isRpcError } from "pipit";
import { Quotes, transport } from "./contract.ts";

const client = createClient({ target: `127.0.0.1:${process.env.PORT ?? 50051}`, transport });
const quotes = client.service(Quotes);

console.log("ACME costs", (await quotes.getPrice({ symbol: "ACME" })).priceCents);
for await (const { symbol, priceCents } of quotes.listPrices({})) console.log(symbol, priceCents);
try {
  await quotes.getPrice({ symbol: "NONE" });
} catch (error) {
  if (!isRpcError(error)) throw error;
  console.log("NONE:", error.code);
}
await client.close();
