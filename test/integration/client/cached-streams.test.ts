// The warning of an interceptor that caches a stream, which only one call can read.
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
import { captureWarnings } from "../../../tooling/warnings.ts";
import { collect } from "../../../packages/conformance/test/support/outcome.ts";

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

/** Calls a stream of one item three times. */
async function callThrice(side: "server" | "client", interceptors: readonly Interceptor[]) {
  await using warnings = await captureWarnings();
  const Shop = service("test.Shop", { list: serverStream(string, string) });
  const transport = memory();
  await using server = createServer().handle(Shop, { list: () => ["tea"] });
  const { host, port } = await server.listen({ transport });
  await using client = createClient({ target: `${host}:${port}`, transport });
  for (const interceptor of interceptors) ({ server, client })[side].use(interceptor);
  const items: string[] = [];
  for (let turn = 0; turn < 3; turn++) for await (const item of client.service(Shop).list("")) items.push(item);
  return { items, warnings: await warnings.messages() };
}

for (const [side, place, interceptors] of [
  ["server", "alone", [cache()]],
  ["server", "outside a wrapper", [cache(), wrap]],
  ["server", "inside a wrapper", [wrap, cache()]],
  ["server", "with its own wrapper", [cache(wrap)]],
  ["client", "outside a wrapper", [cache(), wrap]],
] as const) {
  test(`a ${side}'s cache of a stream causes one warning, ${place}`, async () => {
    const { items, warnings } = await callThrice(side, interceptors);
    assert.deepEqual([items, warnings.length], [["tea"], 1]);
    assert.match(warnings.join(), /two calls of test\.Shop\/list.*only if request\.method\.kind is "unary"/);
  });
}

test("a client's cache causes a warning when two callers share a stream", async () => {
  await using warnings = await captureWarnings();
  const Shop = service("test.Shop", { list: serverStream(string, string) });
  const transport = memory();
  await using server = createServer().handle(Shop, { list: () => ["tea", "milk"] });
  const { host, port } = await server.listen({ transport });
  await using client = createClient({ target: `${host}:${port}`, transport });
  client.use(cache());
  await Promise.all([1, 2].map(() => collect(client.service(Shop).list(""))));
  assert.equal((await warnings.messages()).length, 1);
});

for (const side of ["server", "client"] as const) {
  test(`a ${side}'s interceptors cause no warning if they pass a stream on, or cache its items`, async () => {
    const expected = { items: ["tea", "tea", "tea"], warnings: [] };
    assert.deepEqual(await callThrice(side, [pass, wrap, pass, pass]), expected);
    assert.deepEqual(await callThrice(side, [wrap, cache(), buffer]), expected);
  });
}
