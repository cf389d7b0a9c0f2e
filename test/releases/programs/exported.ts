// Serves the contract of exported-api.ts over gRPC with a `.proto` file, and prints its address. For each address that
// it is given as a line, calls that server and prints the reply.
import { createInterface } from "node:readline";
import { createClient, createServer, memoryReplyStore } from "pipit";
import { grpc } from "pipit/grpc";
import { Catalog } from "./exported-api.ts";

const [proto = ""] = process.argv.slice(2);
const server = createServer({ replyStore: memoryReplyStore() }).handle(Catalog, {
  find: (query) => ({
    id: -(2n ** 60n),
    views: 2n ** 63n,
    name: query.name,
    price: 0,
    isNew: false,
    status: "sold_out",
    addedAt: new Date("2030-01-31"),
    image: Uint8Array.of(1, 2),
    stock: { berlin: 0 },
    sizes: [{ label: "" }],
    extra: JSON.stringify(query),
  }),
  save: () => ({}),
  async *watch() {},
});
console.log(JSON.stringify(`127.0.0.1:${(await server.listen({ transport: grpc({ proto }) })).port}`));

for await (const target of createInterface(process.stdin)) {
  await using client = createClient({ target, transport: grpc({ proto }) });
  const { id, views, image, extra, ...rest } = await client.service(Catalog).find({ name: "Tee 🐦", tags: ["green"] });
  const query: unknown = JSON.parse(String(extra));
  console.log(JSON.stringify({ ...rest, id: String(id), views: String(views), image: [...image], query }));
}
