/* A server writes the JSON of a long list in parts, which must arrive as one text. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { createClient } from "@pipit/client";
import { serverStream, service, unary } from "@pipit/core";
import { createServer } from "@pipit/server";
import * as z from "zod";
import { createFetchClient } from "../src/client.ts";
import { http, httpHandler } from "../src/index.ts";

const Page = z.object({ items: z.array(z.object({ name: z.string(), at: z.date().nullable() })) });
const Query = z.object({ hasDates: z.boolean() });
const Pages = service("test.Pages", {
  get: unary(Query, Page),
  compressed: unary(Query, Page, { compress: true }),
  watch: serverStream(Query, Page),
  watchCompressed: serverStream(Query, Page, { compress: true }),
});

function pageOf({ hasDates }: z.infer<typeof Query>): z.infer<typeof Page> {
  const nameOf = (i: number): string => `${i} ${i % 100 === 0 ? "é字😀" : ""}`.padEnd(100, "x");
  return { items: Array.from({ length: 700 }, (_, i) => ({ name: nameOf(i), at: hasDates ? new Date(i) : null })) };
}

function* twoPages(query: z.infer<typeof Query>): Generator<z.infer<typeof Page>> {
  yield pageOf(query);
  yield pageOf(query);
}

const handlers = { get: pageOf, compressed: pageOf, watch: twoPages, watchCompressed: twoPages };

test("a long list arrives as a reply and as a stream item, with and without dates and compression", async () => {
  await using server = createServer().handle(Pages, handlers);
  const { port } = await server.listen({ transport: http() });
  await using client = createClient({ target: `127.0.0.1:${port}`, transport: http() });
  for (const pages of [client.service(Pages), createFetchClient(Pages, { url: `http://127.0.0.1:${port}` })]) {
    for (const query of [{ hasDates: true }, { hasDates: false }]) {
      const received = [await pages.get(query), await pages.compressed(query)];
      for await (const page of pages.watch(query)) received.push(page);
      for await (const page of pages.watchCompressed(query)) received.push(page);
      assert.deepEqual(received, Array(6).fill(pageOf(query)));
    }
  }
});

test("the limit on sent messages counts the bytes of a long list exactly", async () => {
  const query = { hasDates: true };
  const text = JSON.stringify(pageOf(query));
  async function post(maxSendMessageBytes: number): Promise<string> {
    const strict = { except: ["authentication"] } as const;
    await using server = createServer({ strict, limits: { maxSendMessageBytes }, onError() {} });
    server.handle(Pages, handlers);
    const init = { method: "POST", headers: { "content-type": "application/json" }, body: JSON.stringify(query) };
    const response = await httpHandler(server).fetch(new Request("http://localhost/test.Pages/get", init));
    return await response.text();
  }
  assert.equal(await post(Buffer.byteLength(text)), text);
  assert.match(await post(Buffer.byteLength(text) - 1), /resource_exhausted/);
});
