import assert from "node:assert/strict";
import { once } from "node:events";
import { createRequire } from "node:module";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { runInNewContext } from "node:vm";
import { channel, type Client, createClient, createServer, isRpcError, service, tcp, unary } from "pipit";
import { createQueries } from "pipit/client/query";
import { http } from "pipit/http";
import { createFetchClient } from "pipit/http/client";
import { Shop } from "./shop.ts";

const require = createRequire(join(process.env["TANSTACK"] as string, "package.json"));
const tanstack = require("@tanstack/react-query");
const { createElement } = require("react");
const { renderToString } = require("react-dom/server");

const day = new Date("2030-01-31T12:00:00Z");
const paging = { cursor: "after", getNextPageParam: ({ next }: { next?: bigint | undefined }) => next } as const;
const newCache = () => new tanstack.QueryClient({ defaultOptions: { queries: { staleTime: Infinity } } });

async function serve(t: TestContext) {
  const hanging = channel<AbortSignal>();
  let count = 0;
  const server = createServer().handle(Shop, {
    async get({ id, since = day }, context) {
      if (id === 410n) throw context.error("gone", { reason: "sold" });
      if (id === 0n) await Promise.all([once(context.signal, "abort"), hanging.send(context.signal)]);
      return { id, placedAt: since };
    },
    find: ({ stock }) => (stock.size === 0 ? undefined : `${stock.get("tea")}`),
    list({ limit, after = 0n }) {
      const ids = [1n, 2n, 3n, 4n, 5n].filter((id) => id > after).slice(0, limit);
      return { ids, next: ids.includes(5n) ? undefined : ids.at(-1) };
    },
    count: () => count,
    add({ sku }, context) {
      if (sku === "") throw context.error("soldOut", { left: 0 });
      return ++count;
    },
    note() {},
    watch: () => [],
  });
  const target = `127.0.0.1:${(await server.listen({ host: "127.0.0.1", transport: [tcp(), http()] })).port}`;
  const client = createClient({ target });
  t.after(() => client.close().then(() => server.close()));
  const logout = new AbortController();
  const native = createQueries(Shop, client.service(Shop, { signal: logout.signal }));
  const fetch = createQueries(Shop, createFetchClient(Shop, { url: `http://${target}` }));
  return { native, fetch, logout, hanging: hanging[Symbol.asyncIterator]() };
}

test("a default signal cancels a query's call at the server", async (t) => {
  const { native, logout, hanging } = await serve(t);
  const reply = newCache().fetchQuery(native.get.queryOptions({ id: 0n }));
  const aborted = once((await hanging.next()).value as AbortSignal, "abort");
  logout.abort();
  await Promise.all([assert.rejects(reply, { code: "cancelled" }), aborted]);
});

for (const kind of ["fetch", "native"] as const) {
  test(`${kind}: a query gets the reply, with the call options, and null for no reply`, async (t) => {
    const [cache, { find }] = [newCache(), (await serve(t))[kind]];
    const onEnd = t.mock.fn();
    const ask = (...stock: [string, number][]): unknown =>
      cache.fetchQuery(find.queryOptions({ stock: new Map(stock), tag: Uint8Array.of(1) }, { onEnd }));
    assert.deepEqual([await ask(["tea", 1]), await ask(["tea", 2]), await ask()], ["1", "2", null]);
    assert.equal(onEnd.mock.callCount(), 3);
  });

  test(`${kind}: an infinite query pages to the end, and refetches from the start`, async (t) => {
    const [cache, { list }] = [newCache(), (await serve(t))[kind]];
    await cache.fetchQuery(list.queryOptions({ limit: 2 }));
    const observer = new tanstack.InfiniteQueryObserver(cache, list.infiniteQueryOptions({ limit: 2 }, paging));
    await observer.refetch();
    await observer.fetchNextPage();
    assert.equal((await observer.fetchNextPage()).hasNextPage, false);
    const { pages } = (await observer.refetch()).data as { pages: { ids: bigint[] }[] };
    assert.deepEqual(
      pages.map(({ ids }) => ids.join()),
      ["1,2", "3,4", "5"],
    );
  });

  test(`${kind}: queries and mutations fail with declared errors`, async (t) => {
    const [cache, queries] = [newCache(), (await serve(t))[kind]];
    await assert.rejects(cache.fetchQuery(queries.get.queryOptions({ id: 410n })), { data: { reason: "sold" } });
    const add = new tanstack.MutationObserver(cache, queries.add.mutationOptions());
    assert.equal(await add.mutate({ sku: "tea" }), 1);
    await assert.rejects(add.mutate({ sku: "" }), (error) => isRpcError(error, Shop.methods.add));
    await new tanstack.MutationObserver(cache, queries.note.mutationOptions()).mutate("hello");
    assert.equal(cache.getMutationCache().findAll({ mutationKey: queries.add.queryKey() }).length, 2);
  });

  test(`${kind}: the handler is cancelled when the last observer of its query leaves`, async (t) => {
    const served = await serve(t);
    const leave = new tanstack.QueryObserver(newCache(), served[kind].get.queryOptions({ id: 0n })).subscribe(() => {});
    const aborted = once((await served.hanging.next()).value as AbortSignal, "abort");
    leave();
    await aborted;
  });
}

test("a filter invalidates a service, a method or the requests with some fields", async (t) => {
  const { fetch: queries } = await serve(t);
  const keys = {
    one: queries.get.queryOptions({ id: 1n }).queryKey,
    oneSince: queries.get.queryOptions({ id: 1n, since: day }).queryKey,
    ten: queries.get.queryOptions({ id: 10n }).queryKey,
    page: queries.list.queryOptions({ limit: 2 }).queryKey,
    pages: queries.list.infiniteQueryOptions({ limit: 2 }, paging).queryKey,
    other: createQueries(Shop, createFetchClient(Shop, { url: "/b" }), { keyPrefix: "b" }).count.queryKey({}),
  };
  const invalidated = async (queryKey: unknown): Promise<string> => {
    const cache = newCache();
    for (const key of Object.values(keys)) cache.setQueryData(key, "cached");
    await cache.invalidateQueries({ queryKey });
    return Object.entries(keys)
      .flatMap(([name, key]) => (cache.getQueryState(key).isInvalidated ? [name] : []))
      .join();
  };
  assert.equal(await invalidated(queries.queryKey()), "one,oneSince,ten,page,pages");
  assert.equal(await invalidated(queries.get.queryKey()), "one,oneSince,ten");
  assert.equal(await invalidated(queries.get.queryKey({ id: 1n })), "one,oneSince");
  assert.equal(await invalidated(queries.list.queryKey({ limit: 2 })), "page,pages");
  assert.deepEqual(queries.get.queryKey({ id: 1n }), keys.one);
  assert.deepEqual(queries.count.queryOptions().queryKey, queries.count.queryKey({}));
});

test("queryKey() reads and writes the cached reply of a method without a request", async (t) => {
  const [cache, { count }] = [newCache(), (await serve(t)).fetch];
  await cache.fetchQuery(count.queryOptions());
  assert.equal(cache.getQueryData(count.queryKey()), 0);
  cache.setQueryData(count.queryKey(), 7);
  assert.equal(await cache.fetchQuery(count.queryOptions({})), 7);
});

test("React renders what a server prefetched with another client", async (t) => {
  const { native, fetch } = await serve(t);
  const onServer = newCache();
  await onServer.prefetchQuery(native.get.queryOptions({ id: 2n ** 60n, since: day }));
  await onServer.prefetchInfiniteQuery({ ...native.list.infiniteQueryOptions({ limit: 2 }, paging), pages: 2 });
  // React's server components keep dates and bigints in data. Keys must survive even JSON.
  const state = structuredClone(tanstack.dehydrate(onServer));
  for (const query of state.queries) query.queryKey = JSON.parse(JSON.stringify(query.queryKey));
  function Page(): string {
    const order = tanstack.useSuspenseQuery(fetch.get.queryOptions({ since: new Date(day), id: 2n ** 60n })).data;
    const { pages } = tanstack.useInfiniteQuery(fetch.list.infiniteQueryOptions({ limit: 2 }, paging)).data;
    const skipped = tanstack.useQuery(fetch.get.queryOptions(tanstack.skipToken as symbol));
    return `${order.id} ${order.placedAt.getUTCFullYear()} ${pages[1].ids} ${skipped.fetchStatus}`;
  }
  const client = newCache();
  const page = createElement(tanstack.HydrationBoundary, { state }, createElement(Page));
  assert.equal(
    renderToString(createElement(tanstack.QueryClientProvider, { client }, page)),
    `${2n ** 60n} 2030 3,4 idle`,
  );
  assert.equal(client.getQueryCache().findAll({ queryKey: fetch.get.queryKey({ since: day }) }).length, 1);
});

const Any = service("test.Any", { queryKey: unary() });
const echo: Client<typeof Any> = { queryKey: async (request) => request };
const hash = (request: unknown): string =>
  tanstack.hashKey(createQueries(Any, echo).queryKey.queryOptions(request).queryKey);

test("different requests have different keys", () => {
  const requests = [
    [undefined, null, NaN, Infinity, -Infinity, 1, "1", 1n, "$bigint:1", "$$bigint:1", "$undefined", true, "true"],
    [
      day,
      day.toJSON(),
      new Date(0),
      new Date(NaN),
      /a/,
      /a/g,
      new URL("http://a.example"),
      new URL("http://b.example"),
    ],
    [[], [undefined], [null], ["$Set"], new Set(), new Set([1]), new Map(), new Map([[1, 2]]), new Map([[1n, 2]])],
    [Uint8Array.of(1), Uint8Array.of(0, 2).subarray(1), Int8Array.of(1), Uint8Array.of(1).buffer, { 0: 1 }, [1]],
    [{}, { a: null }, JSON.parse('{"__proto__":1}'), JSON.parse('{"__proto__":2}'), { $__proto__: 1 }],
  ].flat();
  assert.equal(new Set(requests.map(hash)).size, requests.length);
});

test("equal requests have equal keys", () => {
  const [a, b] = [[{ x: 1, y: 2n }, day] as const, [{ y: 2n, x: 2 }, day] as const];
  assert.equal(hash(new Map<unknown, Date>([a, b])), hash(new Map<unknown, Date>([b, [{ y: 2n, x: 1 }, day]])));
  assert.equal(hash({ a: Buffer.from("ab"), b: undefined }), hash({ a: Uint8Array.of(97, 98) }));
  assert.equal(hash(runInNewContext("[new Date(0), new Set([2, 1])]")), hash([new Date(0), new Set([1, 2])]));
});

test("a method may be named queryKey, and may be replaced later", async (t) => {
  const queries = createQueries(Any, echo);
  t.mock.method(echo, "queryKey", async () => "fake");
  assert.deepEqual(queries.queryKey(), ["test.Any"]);
  assert.equal(await newCache().fetchQuery(queries.queryKey.queryOptions(1)), "fake");
});

test("mistakes are reported before any call", () => {
  assert.throws(() => hash({ photo: new Blob(["a"]) }), /cannot contain a Blob/);
  assert.throws(() => createQueries(Shop, echo as never), /a client of test\.Shop with the method get/);
  assert.throws(() => createQueries(Any, echo).queryKey.infiniteQueryOptions({}, {} as never), /Option cursor/);
});
