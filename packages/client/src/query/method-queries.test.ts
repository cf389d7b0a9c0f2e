import assert from "node:assert/strict";
import { test } from "node:test";
import { service, unary } from "@pipit/core";
import { createQueries } from "./create-queries.ts";

type Request = { after?: number | undefined } | undefined;

const Posts = service("test.Posts", { list: unary<Request, number>() });
const { list } = createQueries(Posts, { list: async (request: Request | void) => (request?.after ?? 0) + 1 });
const paging = { cursor: "after", getNextPageParam: (page: number) => page } as const;

test("an infinite query without a request pages like one with an empty request", async () => {
  const { queryKey, queryFn, initialPageParam } = list.infiniteQueryOptions(undefined, paging);
  const { signal } = new AbortController();
  assert.deepEqual(queryKey, list.infiniteQueryOptions({}, paging).queryKey);
  assert.equal(await queryFn({ signal, pageParam: initialPageParam }), 1);
  assert.equal(await queryFn({ signal, pageParam: 1 }), 2);
});

test("skipToken disables an infinite query, whose key no other query has", () => {
  const skipToken = Symbol();
  const { queryKey, queryFn } = list.infiniteQueryOptions(skipToken, paging);
  assert.equal(queryFn, skipToken);
  assert.notDeepEqual(queryKey, list.infiniteQueryOptions({}, paging).queryKey);
  assert.notDeepEqual(queryKey, list.queryOptions(skipToken).queryKey);
});
