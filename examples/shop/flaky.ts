// flaky.ts
import { setTimeout } from "node:timers/promises";
import { createClient, createServer, RpcError, service } from "pipit";
import { Shop } from "./contract.ts";

const Flaky = service("example.Flaky", { product: Shop.methods.product });

await using server = createServer().handle(Flaky, {
  async product({ name }, { attempt, signal }) {
    if (attempt === 1) throw new RpcError("unavailable", "Try again");
    await setTimeout(name === "tea" ? 10 : 60_000, undefined, { signal });
    return { name, cents: 450 };
  },
});
const { port } = await server.listen();

await using client = createClient({ target: `127.0.0.1:${port}` });
const { product } = client.service(Flaky);

console.log(await product({ name: "tea" }));
const slow = product({ name: "cake" }, { timeoutMs: 2_000 });
console.log(await slow.catch((error) => error.code));
