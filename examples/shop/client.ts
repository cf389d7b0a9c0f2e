// client.ts
import { createFetchClient } from "pipit/http/client";
import { Shop } from "./contract.ts";

const shop = createFetchClient(Shop, {
  url: "https://localhost:8443",
  headers: () => ({ authorization: `Bearer ${process.env.TOKEN}` }),
});

const idempotencyKey = process.argv[2];
const delivery = Temporal.PlainDate.from("2030-05-17");
const order = await shop.buy({ item: "tea", delivery }, { idempotencyKey });
console.log(`order ${order.id}, of ${(await shop.orders({})).length} in all`);
console.log(`arrives in week ${order.delivery?.weekOfYear}`);

for await (const left of shop.stock({ item: "tea" })) {
  console.log(`${left} left`);
  break; // cancels the stream
}
