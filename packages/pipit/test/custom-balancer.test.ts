import assert from "node:assert/strict";
import { test } from "node:test";
import { createClient, createServer, serverStream, service, string } from "pipit";
import { type Balancer, type Endpoint, roundRobin } from "pipit/balancer";

const News = service("example.News", { watch: serverStream(string, string) });

test("a custom balancer's default request applies to a stream without a key", async (t) => {
  const server = createServer().handle(News, {
    async *watch(topic) {
      yield topic;
    },
  });
  const defaultRequest = { hashKey: "tenant" };
  const keys: unknown[] = [];
  const client = createClient({
    target: `127.0.0.1:${(await server.listen()).port}`,
    balancer: <E extends Endpoint>(): Balancer<E> => {
      const inner = roundRobin<E>();
      return {
        update: (endpoints) => inner.update(endpoints),
        pick(request = defaultRequest) {
          keys.push(request.hashKey);
          return inner.pick(request);
        },
      };
    },
  });
  t.after(() => client.close().then(() => server.close()));
  for await (const item of client.service(News).watch("tea")) assert.equal(item, "tea");
  assert.equal(keys[0], "tenant");
});
