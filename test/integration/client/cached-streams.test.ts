// An interceptor that caches a stream, which only one call can read.
import assert from "node:assert/strict";
import { test } from "node:test";
import {
  createClient,
  createServer,
  type Interceptor,
  type InterceptorReply,
  serverStream,
  service,
  string,
} from "pipit";
import { memory } from "pipit/testing";
import { collect } from "../../../packages/conformance/test/support/outcome.ts";

const Shop = service("test.Shop", { list: serverStream(string, string) });

async function* copyOf(items: AsyncIterable<unknown> | Iterable<unknown>): AsyncGenerator {
  yield* items;
}

function cache(inner: Interceptor = (request, next) => next(request)): Interceptor {
  let cached: Promise<InterceptorReply> | undefined;
  return (request, next) => (cached ??= Promise.resolve(inner(request, next)));
}

const wrap: Interceptor = async (request, next) => {
  const reply = await next(request);
  return reply.streaming ? { ...reply, messages: copyOf(reply.messages) } : reply;
};

/** Replaces a stream with one that can be read repeatedly. */
const buffer: Interceptor = async (request, next) => {
  const reply = await next(request);
  if (!reply.streaming) return reply;
  const { items } = await collect(reply.messages);
  return { ...reply, messages: { [Symbol.asyncIterator]: () => copyOf(items) } };
};

const pass: Interceptor = (request, next) => next({ ...request });

/** Calls a stream of one item three times. Returns each call's items or error, and the server's errors. */
async function callThrice(side: "server" | "client", interceptors: readonly Interceptor[]) {
  const transport = memory();
  const errors: unknown[] = [];
  await using server = createServer({ onError: (error) => void errors.push(error) }).handle(Shop, {
    list: () => ["tea"],
  });
  const { host, port } = await server.listen({ transport });
  await using client = createClient({ target: `${host}:${port}`, transport });
  for (const interceptor of interceptors) ({ server, client })[side].use(interceptor);
  const results: string[] = [];
  for (let turn = 0; turn < 3; turn++) {
    try {
      for await (const item of client.service(Shop).list("")) results.push(item);
    } catch (error) {
      results.push("failed");
      if (side === "client") errors.push(error);
    }
  }
  return { results, errors };
}

for (const [side, place, interceptors] of [
  ["server", "alone", [cache()]],
  ["server", "outside a wrapper", [cache(), wrap]],
  ["server", "inside a wrapper", [wrap, cache()]],
  ["server", "with its own wrapper", [cache(wrap)]],
  ["client", "outside a wrapper", [cache(), wrap]],
] as const) {
  test(`a ${side}'s cache of a stream fails the later calls, ${place}`, async () => {
    const { results, errors } = await callThrice(side, interceptors);
    assert.deepEqual(results, ["tea", "failed", "failed"]);
    assert.match(String(errors[0]), /two calls of test\.Shop\/list.*only if request\.method\.kind is "unary"/);
  });
}

test("of two callers that share a client's cached stream, one gets all items, and the other fails", async () => {
  const transport = memory();
  await using server = createServer().handle(Shop, { list: () => ["tea", "milk"] });
  const { host, port } = await server.listen({ transport });
  await using client = createClient({ target: `${host}:${port}`, transport });
  client.use(cache());
  const first = collect(client.service(Shop).list(""));
  await assert.rejects(copyOf(client.service(Shop).list("")).next(), /one stream for two calls/);
  assert.deepEqual((await first).items, ["tea", "milk"]);
});

for (const side of ["server", "client"] as const) {
  test(`a ${side}'s interceptors may pass a stream on, or cache its items`, async () => {
    const expected = { results: ["tea", "tea", "tea"], errors: [] };
    assert.deepEqual(await callThrice(side, [pass, wrap, pass, pass]), expected);
    assert.deepEqual(await callThrice(side, [wrap, cache(), buffer]), expected);
  });
}
