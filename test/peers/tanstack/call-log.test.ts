import assert from "node:assert/strict";
import { once } from "node:events";
import { createRequire } from "node:module";
import { join } from "node:path";
import { test } from "node:test";
import { stripVTControlCharacters } from "node:util";
import { callLog, createServer, service, string, unary } from "pipit";
import { createQueries } from "pipit/client/query";
import { createFetchClient } from "pipit/http/client";
import { until } from "../../../tooling/until.ts";
import { listenForPages } from "../../recipes/support.ts";
import { deferred } from "../../../packages/conformance/test/support/outcome.ts";

const require = createRequire(join(process.env["TANSTACK"] as string, "package.json"));
const { MutationObserver, QueryClient } = require("@tanstack/react-query");

const Shop = service("log.Shop", {
  find: unary(string, string, { idempotency: "safe" }),
  hang: unary(string, string, { idempotency: "safe" }),
  buy: unary(string, string),
});

test("a wrapped client logs queries, mutations and cancellations, but no cache hit", async (t) => {
  const started = deferred();
  const server = createServer().handle(Shop, {
    find: (name) => name,
    buy: (name) => name,
    async hang(name, { signal }) {
      started.resolve();
      await once(signal, "abort");
      return name;
    },
  });
  const url = await listenForPages(t, server);
  const queries = createQueries(Shop, callLog().wrap(createFetchClient(Shop, { url, timeoutMs: 60_000 })));
  const cache = new QueryClient({ defaultOptions: { queries: { staleTime: Infinity } } });
  const lines: string[] = [];
  t.mock.method(console, "log", (line: string) => lines.push(stripVTControlCharacters(line)));

  assert.equal(await cache.fetchQuery(queries.find.queryOptions("tea")), "tea");
  assert.equal(await cache.fetchQuery(queries.find.queryOptions("tea")), "tea");
  assert.equal(await new MutationObserver(cache, queries.buy.mutationOptions()).mutate("cup"), "cup");
  const rejection = assert.rejects(cache.fetchQuery(queries.hang.queryOptions("pot")));
  await started.promise;
  await cache.cancelQueries();
  await rejection;

  await until(() => lines.length >= 3);
  assert.deepEqual(
    lines.map((line) => line.split(/ +/, 3).join(" ")),
    ["-> log.Shop/find ok", "-> log.Shop/buy ok", "-> log.Shop/hang cancelled"],
  );
});
