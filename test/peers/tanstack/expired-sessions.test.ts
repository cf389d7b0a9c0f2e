// Two recipes together, as printed: the token refresh of docs/browser.md, and the 401 handler of docs/react-query.md.
import assert from "node:assert/strict";
import { test } from "node:test";
import { createServer, type RpcError, service, string, unary } from "pipit";
import { createQueries } from "pipit/client/query";
import { http } from "pipit/http";
import { createFetchClient } from "pipit/http/client";
import { importCode } from "../../../tooling/import-code.ts";
import { codeBlock, replaced } from "../../../tooling/manual.ts";
import type { Untyped } from "../../recipes/support.ts";

const Shop = service("test.Shop", { price: unary(string, string, { idempotency: "safe" }) });

const expired = () => Promise.resolve("expired");
const loggedOut = () => Promise.reject(new Error("Logged out"));
const offline = () => Promise.reject(new TypeError("Failed to fetch"));

for (const [name, token, pathname, expected] of [
  ["a token that the server rejects leads to the login page", expired, "/cart", "went to /login"],
  ["a refused token refresh leads to the login page", loggedOut, "/cart", "went to /login"],
  ["a token refresh that fails offline keeps the page", offline, "/cart", "logged unauthenticated"],
  ["the login page is not reloaded", expired, "/login", "logged unauthenticated"],
] as const) {
  test(name, async (t) => {
    const server = createServer({ identify: () => undefined }).handle(Shop, { price: () => "450" });
    const { port } = await server.listen({ transport: http() });
    t.after(() => server.close());
    const client = replaced(codeBlock("docs/browser.md", "Cannot renew"), '"/rpc"', `"http://127.0.0.1:${port}"`);
    const { shop } = await importCode<Untyped>(client, {
      given: { createFetchClient, Shop, token },
      exports: ["shop"],
    });

    const events: string[] = [];
    const { queryClient } = await importCode<Untyped>(codeBlock("docs/react-query.md", "needsLogin"), {
      libraries: process.env["TANSTACK"],
      given: {
        retry: false,
        location: { pathname, assign: (path: string) => events.push(`went to ${path}`) },
        console: { error: ({ code }: RpcError) => events.push(`logged ${code}`) },
      },
    });
    await assert.rejects(queryClient.fetchQuery(createQueries(Shop, shop).price.queryOptions("tea")));
    assert.deepEqual(events, [expected]);
  });
}
