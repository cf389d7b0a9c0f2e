// Serves the contract of prefixed-api.ts over gRPC with a `.proto` file, and prints its address. For each address that
// it is given as a line, calls each method of that server and prints the replies.
import { createInterface } from "node:readline";
import { createClient, createServer } from "pipit";
import { grpc } from "pipit/grpc";
import { Orders, Webhooks } from "./prefixed-api.ts";

const [proto = ""] = process.argv.slice(2);
const server = createServer()
  .handle(Orders, {
    list: ({ item }) => ({ orders: [{ item, count: 2 }] }),
    order: ({ count }) => ({ total: 3 * count }),
  })
  .handle(Webhooks, { list: ({ events }) => ({ urls: events.map((event) => `/hooks/${event}`) }) });
console.log(JSON.stringify(`127.0.0.1:${(await server.listen({ transport: grpc({ proto }) })).port}`));

for await (const target of createInterface(process.stdin)) {
  await using client = createClient({ target, transport: grpc({ proto }) });
  const replies = [
    await client.service(Orders).list({ item: "Tee 🐦" }),
    await client.service(Orders).order({ item: "Tee 🐦", count: 2 }),
    await client.service(Webhooks).list({ events: ["paid"] }),
  ];
  console.log(JSON.stringify(replies));
}
