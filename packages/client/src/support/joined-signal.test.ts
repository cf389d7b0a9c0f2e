import assert from "node:assert/strict";
import { getEventListeners } from "node:events";
import { test } from "node:test";
import { type Client, serverStream, service, unary } from "@pipit/core";
import { scriptedClient } from "../../test/support/scripted-client.ts";
import { createQueries } from "../query/create-queries.ts";
import { resumeStream } from "../resume/resume-stream.ts";

type Page = { after: number };
const Posts = service("test.Posts", { list: unary<Page, string>(), watch: serverStream<string, string>() });
const { signal } = new AbortController();
const paging = { cursor: "after", getNextPageParam: () => undefined } as const;

const starts: Record<string, (posts: Client<typeof Posts>) => Promise<unknown>> = {
  "a query": (posts) => createQueries(Posts, posts).list.queryOptions({ after: 0 }).queryFn({ signal }),
  "an infinite query": (posts) =>
    createQueries(Posts, posts).list.infiniteQueryOptions({ after: 0 }, paging).queryFn({ signal, pageParam: 0 }),
  resumeStream: (posts) => resumeStream(posts.watch, () => "").next(),
  "resumeStream of a wrapper": (posts) =>
    resumeStream(
      (topic: string, options?: { signal?: AbortSignal | undefined }) => posts.watch(topic, { ...options }),
      () => "",
    ).next(),
};

for (const [name, start] of Object.entries(starts)) {
  test(`a default signal cancels ${name}`, async () => {
    const logout = new AbortController();
    const { client, clock, transport } = scriptedClient({ defaults: { signal: logout.signal } });
    const cancelled = assert.rejects(start(client.service(Posts)), { code: "cancelled", cause: "logout" });
    await clock.advance(1);
    logout.abort("logout");
    assert.equal(transport.last.cancelledCalls, 1);
    await cancelled;
    await assert.rejects(start(client.service(Posts)), { code: "cancelled" });
  });

  test(`${name} leaves no listener on a default signal`, async () => {
    const logout = new AbortController();
    const { client, clock, transport } = scriptedClient();
    const result = start(client.service(Posts, { signal: logout.signal }));
    await clock.advance(1);
    transport.last.answer("done");
    await result;
    assert.deepEqual([getEventListeners(logout.signal, "abort"), getEventListeners(signal, "abort")], [[], []]);
  });
}

test("a default signal ends the delay of resumeStream", async () => {
  const logout = new AbortController();
  const { client, clock, failAttempts } = scriptedClient({ defaults: { signal: logout.signal }, retries: false });
  const next = resumeStream(client.service(Posts).watch, () => "", { clock }).next();
  clock.at(1, () => failAttempts());
  clock.at(20, () => logout.abort());
  await clock.runUntil(assert.rejects(next, { code: "cancelled" }));
  assert.equal(clock.now(), 20);
});

test("a caller's own signal replaces the default", async () => {
  const { client, clock, transport } = scriptedClient({ defaults: { signal: AbortSignal.abort() } });
  const posts = client.service(Posts);
  const results = Promise.all([
    posts.list({ after: 0 }, { signal }),
    resumeStream(posts.watch, () => "", { signal }).next(),
  ]);
  await clock.advance(1);
  transport.last.answer("page");
  transport.last.answer(undefined);
  assert.deepEqual(await results, ["page", { done: true, value: undefined }]);
});

test("TanStack Query's signal still cancels a query that has a default signal", async () => {
  const { client } = scriptedClient({ defaults: { signal } });
  const unmounted = new AbortController();
  const reply = createQueries(Posts, client.service(Posts)).list.queryOptions({ after: 0 }).queryFn(unmounted);
  unmounted.abort("unmounted");
  await assert.rejects(reply, { code: "cancelled", cause: "unmounted" });
});
