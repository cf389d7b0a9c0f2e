/* Applications' wrappers of `fetch`, between the fetch client and a real server. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { service, unary } from "@pipit/core";
import { createServer } from "@pipit/server";
import { createFetchClient, type FetchClientOptions } from "../src/client.ts";
import { http } from "../src/index.ts";

const Log = service("wrappers.Log", { add: unary<{ at: Date }, unknown[]>() });

async function callThrough(wrapper: FetchClientOptions["fetch"]): Promise<unknown[]> {
  await using server = createServer().handle(Log, {
    add: ({ at }, { metadata }) => [at instanceof Date, metadata.get("x-trace"), metadata.get("x-user")],
  });
  const { port } = await server.listen({ transport: http() });
  const log = createFetchClient(Log, { url: `http://127.0.0.1:${port}`, fetch: wrapper });
  return await log.add({ at: new Date(0) }, { metadata: { "x-user": "ada" } });
}

const wrappers: Record<string, FetchClientOptions["fetch"]> = {
  "spreads init.headers": (url, init) => fetch(url, { ...init, headers: { ...init.headers, "x-trace": "7" } }),
  "assigns to init.headers"(url, init) {
    init.headers["x-trace"] = "7";
    return fetch(url, init);
  },
  "makes a Headers object"(url, init) {
    const headers = new Headers(init.headers);
    headers.set("x-trace", "7");
    return fetch(url, { ...init, headers });
  },
  "makes a Request"(url, init) {
    const request = new Request(url, init);
    request.headers.set("x-trace", "7");
    return fetch(request);
  },
};

for (const [name, wrapper] of Object.entries(wrappers)) {
  test(`a wrapper that ${name} adds its header, and keeps the call's`, async () => {
    assert.deepEqual(await callThrough(wrapper), [true, "7", "ada"]);
  });
}

test("the server's refusal of a request that has lost its headers keeps its explanation", async () => {
  await assert.rejects(
    callThrough((url, init) => fetch(url, { ...init, headers: { "x-trace": "7" } })),
    { message: /HTTP status 415: Missing content-type: expected application\/json/ },
  );
  await assert.rejects(
    callThrough((url) => fetch(url)),
    { message: /HTTP status 405: Unsupported GET request\. Use POST/ },
  );
});
