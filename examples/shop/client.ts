// client.ts
import { createFetchClient } from "pipit/http/client";
import { Shop } from "./contract.ts";

const shop = createFetchClient(Shop, {
  url: "https://localhost:8443",
  headers: () => ({ authorization: `Bearer ${process.env.TOKEN}` }),
});

const idempotencyKey = process.argv[2];
const { id } = await shop.buy({ item: "tea" }, { idempotencyKey });
console.log(`order ${id}, of ${(await shop.orders({})).length} in all`);

for await (const left of shop.stock({ item: "tea" })) {
  console.log(`${left} left`);
  break; // cancels the stream
}
