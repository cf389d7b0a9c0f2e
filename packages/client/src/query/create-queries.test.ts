import assert from "node:assert/strict";
import { test } from "node:test";
import { type CallOptions, oneway, serverStream, service, unary } from "@pipit/core";
import { createQueries } from "./create-queries.ts";

type Page = { readonly topic: string; readonly after?: number | undefined };

const Posts = service("test.Posts", { list: unary<Page, unknown>(), like: oneway<Page>(), watch: serverStream() });
const client = {
  list: async (page: Page, options?: CallOptions): Promise<unknown> => [
    page,
    options?.timeoutMs,
    options?.signal?.reason,
  ],
  like: async (): Promise<void> => undefined,
};
const signal = AbortSignal.abort("unmounted");

test("keys go from the prefix to the service, the method and the request, so that each is a filter", () => {
  const queries = createQueries(Posts, client, { keyPrefix: "eu" });
  const method = ["eu", "test.Posts", "list"];
  assert.deepEqual(Object.keys(queries), ["queryKey", "list", "like"]);
  assert.deepEqual(
    [createQueries(Posts, client).queryKey(), queries.queryKey()],
    [["test.Posts"], ["eu", "test.Posts"]],
  );
  assert.deepEqual([queries.list.queryKey(), queries.list.mutationOptions().mutationKey], [method, method]);
  assert.deepEqual(queries.list.queryOptions({ topic: "a" }).queryKey, [...method, { topic: "a" }]);
});

test("a query passes its options and signal to the call, and gives null for no reply", async () => {
  const { list, like } = createQueries(Posts, client);
  const [page, options] = [{ topic: "a", after: 1 }, { timeoutMs: 5 }];
  assert.deepEqual(await list.queryOptions(page, options).queryFn({ signal }), [page, 5, "unmounted"]);
  assert.equal(await like.queryOptions(page).queryFn({ signal }), null);
  const pages = list.infiniteQueryOptions(page, { cursor: "after", getNextPageParam: () => null }, options);
  assert.equal(pages.initialPageParam, 1);
  assert.deepEqual(await pages.queryFn({ signal, pageParam: 2 }), [{ topic: "a", after: 2 }, 5, "unmounted"]);
});

test("a method that is named queryKey does not hide the service's key", () => {
  const { queryKey } = createQueries(service("test.Odd", { queryKey: unary<Page, unknown>() }), {
    queryKey: client.list,
  });
  assert.deepEqual([queryKey(), queryKey.queryKey()], [["test.Odd"], ["test.Odd", "queryKey"]]);
});

test("a wrong contract, client or option is rejected at once", () => {
  assert.throws(() => createQueries(client as never, client as never), /contract|service/);
  assert.throws(() => createQueries(Posts, { list: client.list } as never), /method like/);
  assert.throws(() => createQueries(Posts, client, { prefix: "eu" } as never), /"prefix"/);
  const { list } = createQueries(Posts, client);
  assert.throws(() => list.infiniteQueryOptions({ topic: "a" }, { cursor: 1 } as never), /Option cursor/);
  assert.throws(() => list.infiniteQueryOptions({ topic: "a" }, { cursor: "after", next: 1 } as never), /"next"/);
});
