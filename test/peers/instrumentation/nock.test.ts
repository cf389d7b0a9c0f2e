// Runs in its own process: nock replaces `http.request` and `fetch`.
import assert from "node:assert/strict";
import { test } from "node:test";
import { createFetchClient } from "pipit/http/client";
import { clientsWorkUnder, connect, Echo, load, serve } from "./clients.ts";

const nock = load("nock").default;
nock.disableNetConnect();
nock.enableNetConnect(/^(?:127\.0\.0\.1|localhost):/);

clientsWorkUnder("nock");

test("nock answers in the server's place, or fails the request", async (t) => {
  const { url, calls } = await serve(t);
  t.after(() => nock.cleanAll());
  for (const { say } of [connect(t, url).service(Echo), createFetchClient(Echo, { url })]) {
    nock(url).post("/Echo/say", { text: "a" }).twice().reply(200, '"mocked"', { "content-type": "application/json" });
    assert.deepEqual([await say({ text: "a" }), await say({ text: "a" })], ["mocked", "mocked"]);
    nock(url).post("/Echo/say").replyWithError("Broken on purpose");
    await assert.rejects(say({ text: "a" }), { code: "unavailable", message: /Broken on purpose/ });
  }
  assert.equal(calls.length, 0);
});
