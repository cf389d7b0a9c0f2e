// Node's own limits of 300 s, lowered. The error of a call that one of them ends must name it.
import assert from "node:assert/strict";
import { once } from "node:events";
import { createServer, type Server } from "node:http";
import type { AddressInfo } from "node:net";
import { test, type TestContext } from "node:test";
import { createClient } from "@pipit/client";
import { channel } from "@pipit/core";
import { createFetchClient } from "../../src/client.ts";
import { http, httpHandler } from "../../src/index.ts";
import { collect, createShop, Shop, signal } from "./adapters.ts";

async function urlOf(t: TestContext, app: Server): Promise<string> {
  t.after(() => app.close().closeAllConnections());
  await once(app.listen(0, "127.0.0.1"), "listening");
  return `http://127.0.0.1:${(app.address() as AddressInfo).port}`;
}

test("both sides of an upload that outlasts requestTimeout name that option", async (t) => {
  const [reason, setReason] = signal<Error>();
  const server = createShop(t, {
    handlers: {
      async upload(items, context) {
        context.signal.addEventListener("abort", () => setReason(context.signal.reason as Error));
        // The limit is lowered only now, so that a slow machine cannot miss it before the handler runs.
        Object.assign(app, { requestTimeout: 1, headersTimeout: 1 });
        return { text: String((await collect(items)).length) };
      },
    },
  });
  const app = createServer({ connectionsCheckingInterval: 20 }, httpHandler(server).node);
  await using client = createClient({ target: await urlOf(t, app), transport: http() });
  async function* endless(): AsyncGenerator<{ text: string }> {
    yield { text: "a" };
    yield* channel<{ text: string }>();
  }
  await assert.rejects(client.service(Shop).upload(endless()), { code: "unavailable", message: /requestTimeout/ });
  assert.match((await reason).message, /requestTimeout/);
});

test("the fetch client names requestTimeout for status 408", async () => {
  const fetch = () => Promise.resolve(new Response(null, { status: 408 }));
  const shop = createFetchClient(Shop, { url: "http://shop.test", fetch });
  await assert.rejects(shop.echo({ text: "a" }), { message: /requestTimeout/ });
});

for (const limit of ["headersTimeout", "bodyTimeout"]) {
  test(`the fetch client names the ${limit} of Node's fetch`, async (t) => {
    const app = createServer((_, response) => {
      if (limit === "bodyTimeout") response.writeHead(200, { "content-type": "application/json" }).flushHeaders();
    });
    const url = await urlOf(t, app);
    // Node exports no dispatcher class, but keeps its own under this key once `fetch` has loaded.
    await fetch("data:,");
    const inner = Reflect.get(globalThis, Symbol.for("undici.globalDispatcher.2")) as {
      dispatch(options: object, handler: unknown): boolean;
    };
    const dispatcher = {
      dispatch: (options: object, handler: unknown) => inner.dispatch({ ...options, [limit]: 1 }, handler),
    };
    const shop = createFetchClient(Shop, {
      url,
      timeoutMs: 60_000,
      fetch: (target, init) => fetch(target, { ...init, dispatcher } as RequestInit),
    });
    await assert.rejects(shop.echo({ text: "a" }), { message: new RegExp(`Node's fetch has its own ${limit}`) });
  });
}
