// The whole program around an excerpt in docs/calling-services.md.
import { setTimeout } from "node:timers/promises";
import { createClient, createServer, detached, service, string, unary } from "pipit";

const Rates = service("example.Rates", {
  load: unary(string, string, { idempotency: "safe" }),
});
const Shop = service("example.Shop", { price: unary(string, string) });

const rateServer = createServer().handle(Rates, {
  load: () => setTimeout(300, "1.08"),
});
const rates = createClient({
  target: `127.0.0.1:${(await rateServer.listen()).port}`,
});

let loading: Promise<string> | undefined;
function currentRate(): Promise<string> {
  loading ??= detached(() => rates.service(Rates).load("EUR")).finally(() => (loading = undefined));
  return loading;
}
const server = createServer().handle(Shop, {
  price: async (item) => `${item} at ${await currentRate()}`,
});

const client = createClient({
  target: `127.0.0.1:${(await server.listen()).port}`,
});
const { price } = client.service(Shop);
const impatient = price("tea", { timeoutMs: 100 }).catch((error) => error.code);
console.log(await Promise.all([impatient, price("cup")]));
// deadline_exceeded, cup at 1.08
for (const end of [client, server, rates, rateServer]) await end.close();
