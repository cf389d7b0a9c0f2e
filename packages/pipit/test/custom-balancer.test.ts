import assert from "node:assert/strict";
import { test } from "node:test";
import { createClient, createServer, serverStream, service, string } from "pipit";
import { type Balancer, type Endpoint, roundRobin } from "pipit/balancer";

const News = service("example.News", { watch: serverStream(string, string) });

for (const hasPool of [false, true]) {
  test(`a custom balancer ${hasPool ? "with" : "without"} a pool keeps its default request, and sees no internal field`, async (t) => {
    const server = createServer().handle(News, {
      async *watch(topic) {
        yield topic;
      },
    });
    const defaultRequest = { hashKey: "tenant" };
    const keys: unknown[] = [];
    const fields: string[] = [];
    const client = createClient({
      target: `127.0.0.1:${(await server.listen()).port}`,
      balancer: <E extends Endpoint>(): Balancer<E> => {
        const inner = roundRobin<E>();
        return {
          ...(hasPool && { pool: inner.pool }),
          update: (endpoints) => inner.update(endpoints),
          pick(request = defaultRequest) {
            keys.push(request.hashKey);
            fields.push(...Object.keys(request));
            const pick = inner.pick(request);
            assert.ok(pick !== undefined);
            return {
              endpoint: pick.endpoint,
              tier: pick.tier,
              done(outcome) {
                fields.push(...Object.keys(outcome));
                pick.done(outcome);
              },
            };
          },
        };
      },
    });
    t.after(() => client.close().then(() => server.close()));
    for await (const item of client.service(News).watch("tea")) assert.equal(item, "tea");
    assert.equal(keys[0], "tenant");
    for await (const item of client.service(News).watch("tea", { hashKey: "other" })) assert.equal(item, "tea");
    assert.ok(fields.includes("result") && !fields.includes("isStream"), fields.join(", "));
  });
}
