// Runs in its own process: msw replaces `http.request` and `fetch`.
import assert from "node:assert/strict";
import { test } from "node:test";
import { createFetchClient } from "pipit/http/client";
import { clientsWorkUnder, connect, Echo, load, serve, type Untyped } from "./clients.ts";

const msw = load("msw");
const mocks = load("msw/node").setupServer();
mocks.listen({ onUnhandledFrame: "bypass" });

clientsWorkUnder("msw");

test("msw answers in the server's place", async (t) => {
  const { url, calls } = await serve(t);
  const shout = async ({ request }: Untyped) => msw.HttpResponse.json((await request.json()).text.toUpperCase());
  mocks.use(msw.http.post(`${url}/Echo/say`, shout));
  for (const { say } of [connect(t, url).service(Echo), createFetchClient(Echo, { url })]) {
    assert.deepEqual([await say({ text: "a" }), await say({ text: "b" })], ["A", "B"]);
  }
  assert.equal(calls.length, 0);
});
