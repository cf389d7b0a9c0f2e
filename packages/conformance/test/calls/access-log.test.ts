// The access log of docs/logging.md: an observer sees the calls that are rejected before the interceptors.
import assert from "node:assert/strict";
import { test } from "node:test";
import { createClient, createServer, type Observer, service, tcp, unary } from "pipit";
import { http } from "pipit/http";
import * as z from "zod";
import { deferred, failure } from "../support/outcome.ts";

const methods = { buy: unary(z.string().min(1), z.string()) };
const Shop = service("example.Shop", methods);
const NewerShop = service("example.Shop", { ...methods, sell: methods.buy });

for (const [name, transport] of Object.entries({ tcp, http })) {
  test(`an observer logs unauthenticated, invalid, shed and unknown calls [${name}]`, async () => {
    const log: string[] = [];
    const observer: Observer = {
      serverCall: () => ({
        onEnd: ({ method, user }, code) => void log.push(`${method.name} ${code ?? "ok"} ${String(user)}`),
      }),
      unknownMethod: () => void log.push("unknown"),
    };
    const [started, finish] = [deferred(), deferred<string>()];
    let intercepted = 0;
    await using server = createServer({
      observer,
      identify: ({ metadata }) => metadata.text("user"),
      maxConcurrentCalls: 1,
      maxQueuedCalls: 0,
      overloadProtection: false,
    }).handle(Shop, { buy: () => (started.resolve(), finish.promise) });
    server.use((request, next) => (intercepted++, next(request)));
    const { port } = await server.listen({ port: 0, host: "127.0.0.1", transport: transport() });
    const options = {
      target: `127.0.0.1:${port}`,
      transport: transport(),
      retries: false,
      defaults: { timeoutMs: 60_000 },
    } as const;
    await using client = createClient(options);
    const shop = client.service(NewerShop);
    const asAda = { metadata: { user: "ada" } };

    await failure(shop.buy("tea"));
    await failure(shop.buy("", asAda));
    await failure(shop.sell("tea", asAda));
    const running = shop.buy("tea", asAda);
    await started.promise;
    await failure(shop.buy("tea", asAda));
    finish.resolve("sold");
    await running;

    assert.deepEqual(log, [
      "buy unauthenticated undefined",
      "buy invalid_argument ada",
      "unknown",
      "buy resource_exhausted undefined",
      "buy ok ada",
    ]);
    assert.equal(intercepted, 1);
  });
}
