// Runs in its own process: it gives the global object a location, as a page has.
import assert from "node:assert/strict";
import { test, type TestContext } from "node:test";
import { serverStream, service, unary } from "@pipit/core";
import { warningsOf } from "../../../../tooling/warnings.ts";
import { createFetchClient, type FetchClient } from "./fetch-client.ts";

const News = service("limit.News", { watch: serverStream<void, string>(), like: unary<void, string>() });
const hint = /Deadline exceeded after 200 ms; .*six open streams.*HTTP\/2/;
const noHint = /Deadline exceeded (?:after 200 ms|before the call was sent)$/;
const briefly = { timeoutMs: 200 };

function enterPage(t: TestContext, protocol: string): void {
  Object.assign(globalThis, { location: { protocol } });
  t.after(() => Reflect.deleteProperty(globalThis, "location"));
}

/** A client whose requests get no response. */
function starvedClient(url = "/rpc"): FetchClient<typeof News> {
  return createFetchClient(News, { url, fetch: () => new Promise(() => undefined) });
}

function firstItem(items: AsyncIterable<string>): Promise<unknown> {
  return items[Symbol.asyncIterator]().next();
}

function openStreams(news: FetchClient<typeof News>, count: number): AsyncDisposable {
  const controller = new AbortController();
  const { signal } = controller;
  const ends = Array.from({ length: count }, () => firstItem(news.watch(undefined, { signal })));
  return {
    async [Symbol.asyncDispose]() {
      controller.abort();
      await Promise.allSettled(ends);
    },
  };
}

test("an unanswered call names the browser's limit only while its page has another stream to that server", async (t) => {
  enterPage(t, "https:");
  const news = starvedClient();
  await assert.rejects(firstItem(news.watch(undefined, briefly)), noHint);
  {
    await using _ = openStreams(news, 1);
    await assert.rejects(news.like(undefined, briefly), hint);
    await assert.rejects(firstItem(news.watch(undefined, briefly)), hint);
    await assert.rejects(starvedClient("https://other.test").like(undefined, briefly), noHint);
    const headers = { "content-type": "application/json" };
    const slow = createFetchClient(News, {
      url: "/rpc",
      fetch: async () => new Response(new ReadableStream(), { headers }),
    });
    await assert.rejects(slow.like(undefined, briefly), noHint);
  }
  await assert.rejects(news.like(undefined, briefly), noHint);
});

test("outside a page, an error names no limit of browsers", async () => {
  const news = starvedClient();
  await using _ = openStreams(news, 7);
  await assert.rejects(news.like(undefined, briefly), noHint);
});

test("a page warns of its seventh stream, unless the server may speak HTTP/2", async (t) => {
  enterPage(t, "http:");
  const warningsFor = (url: string, count: number): Promise<string[]> =>
    warningsOf(() => openStreams(starvedClient(url), count)[Symbol.asyncDispose]());
  assert.deepEqual(await warningsFor("/rpc", 6), []);
  assert.deepEqual(await warningsFor("https://api.test", 7), []);
  assert.match((await warningsFor("/rpc", 7)).join(), /^A stream waits for a connection.*six open streams/);
});
