// The recipes for AWS Lambda in docs/frameworks.md, as printed, with the real adapters.
import assert from "node:assert/strict";
import { once } from "node:events";
import { createRequire } from "node:module";
import { join } from "node:path";
import { describe, test, type TestContext } from "node:test";
import { setImmediate as nextTurn } from "node:timers/promises";
import { gunzipSync, gzipSync } from "node:zlib";
import { memoryInUse } from "@pipit/connection/internal";
import { type Context, RpcError } from "@pipit/core";
import { importCode } from "../../../../tooling/import-code.ts";
import { codeBlock, replaced } from "../../../../tooling/manual.ts";
import { createFetchClient } from "../../src/client.ts";
import { httpHandler } from "../../src/index.ts";
import { collect, createShop, greeterProto, json, type Setup, Shop, signal } from "../../test/server/adapters.ts";
import { apiGateway, type LambdaHandler, type PayloadVersion } from "./api-gateway.ts";

const libraries = process.env["LAMBDA_ADAPTERS"] as string;
const express = createRequire(join(libraries, "package.json"))("express");
const url = "https://shop.invalid/rpc";

/** By installed name, the name that the recipe imports. */
const adapters = {
  "serverless-http": "serverless-http",
  "serverless-http-3": "serverless-http",
  "@codegenie/serverless-express": "@codegenie/serverless-express",
  "serverless-express-4": "@codegenie/serverless-express",
};

for (const [installed, printed] of Object.entries(adapters)) {
  const block = codeBlock("docs/frameworks.md", `from "${printed}"`).replace(printed, installed);
  const recipe = replaced(block, 'import { rpc } from "./rpc.ts";', "");
  for (const version of ["1.0", "2.0"] as const) {
    for (const app of ["rpc.node", "Express"] as const) {
      describe(`${installed}, events of version ${version}, ${app}`, () => testRecipe(recipe, version, app));
    }
  }
}

function testRecipe(recipe: string, version: PayloadVersion, app: "rpc.node" | "Express"): void {
  async function coldStart(t: TestContext, setup: Setup = {}) {
    const server = createShop(t, setup);
    const { node } = httpHandler(server, { flushHeaders: true, ...setup.http });
    const rpc = { node: app === "Express" ? express().use("/rpc", node) : node };
    const { handler } = await importCode<{ handler: LambdaHandler }>(recipe, { libraries, given: { rpc } });
    const fetch = apiGateway(version, handler);
    const post = (path: string, body: string | Buffer, headers: Record<string, string> = {}) =>
      fetch(`${url}/${path}`, { method: "POST", body, headers: { "content-type": "application/json", ...headers } });
    return { server, fetch, post, shop: createFetchClient(Shop, { url, fetch }) };
  }

  test("replies and errors arrive, and hold no memory although no socket closes", async (t) => {
    const { server, shop, post } = await coldStart(t);
    const long = { text: "ä".repeat(500_000) };
    assert.deepEqual(await shop.echo(long), long);
    await assert.rejects(shop.echo({ text: "sold" }), { error: "soldOut", data: { id: 2n ** 63n } });
    await assert.rejects(shop.echo({ text: "cancel" }), { code: "cancelled", serverMessage: "Never mind" });
    assert.equal((await post("shop.Shop/echo", "{")).status, 400);
    assert.equal((await post("shop.Shop/missing", "{}")).status, 404);
    assert.equal((await post("shop.Shop/echo", json("a".repeat(5_000_000)))).status, 429);
    await server.close({ graceMs: 600_000 });
    assert.deepEqual(new Set(Object.values(memoryInUse())), new Set([0]));
  });

  test("two users at once each get their own reply and cookies", async (t) => {
    const [bothRun, onBothRun] = signal();
    let running = 0;
    async function echo(_: unknown, { user, replyMetadata }: Context): Promise<{ text: string }> {
      if (++running === 2) onBothRun();
      await bothRun;
      replyMetadata.append("set-cookie", `seen=${String(user)}`);
      // The adapters return one cookie and several cookies in different ways.
      if (user === "bob") replyMetadata.append("set-cookie", "new=1; HttpOnly");
      return { text: String(user) };
    }
    const { post } = await coldStart(t, {
      server: { identify: ({ metadata }) => /; user=(\w+)/.exec(String(metadata.get("cookie")))?.[1] },
      handlers: { echo },
    });
    const callAs = async (user: string): Promise<string[]> => {
      const response = await post("shop.Shop/echo", json(""), { cookie: `theme=dark; user=${user}` });
      return [await response.text(), ...response.headers.getSetCookie()];
    };
    assert.deepEqual(await Promise.all([callAs("ada"), callAs("bob")]), [
      [json("ada"), "seen=ada"],
      [json("bob"), "seen=bob", "new=1; HttpOnly"],
    ]);
    assert.equal((await post("shop.Shop/echo", json(""))).status, 401);
  });

  test("Protobuf and gzip keep their bytes in both directions", async (t) => {
    const { post } = await coldStart(t, { http: { proto: greeterProto } });
    // The length of this string, 200, is not valid UTF-8.
    const long = Buffer.concat([Buffer.of(0x0a, 0xc8, 0x01), Buffer.alloc(200, "a")]);
    for (const message of [long, Buffer.alloc(0)]) {
      const response = await post("hello.Greeter/SayHello", message, { "content-type": "application/proto" });
      assert.deepEqual([response.status, Buffer.from(await response.arrayBuffer())], [200, message]);
    }
    const text = json("a".repeat(10_000));
    const zipped = await post("shop.Shop/zip", gzipSync(text), { "content-encoding": "gzip" });
    assert.equal(String(gunzipSync(await zipped.arrayBuffer())), text);
  });

  test("a stream delivers all its items, and its error", async (t) => {
    const items = [200, 100_000, 1].map((length) => ({ text: "a".repeat(length) }));
    async function* watch({ text }: { text: string }): AsyncGenerator<{ text: string }> {
      for (const item of items) yield await nextTurn(item);
      if (text === "fail") throw new RpcError("aborted", "No more");
    }
    const { shop } = await coldStart(t, { handlers: { watch } });
    assert.deepEqual(await collect(shop.watch({ text: "" })), items);
    await assert.rejects(collect(shop.watch({ text: "fail" })), { code: "aborted" });
  });

  test("a deadline ends the invocation", async (t) => {
    // Lambda's runtime would keep the process alive.
    const timer = setInterval(() => undefined, 60_000);
    t.after(() => clearInterval(timer));
    const { post } = await coldStart(t, {
      handlers: { read: (request, context) => once(context.signal, "abort").then(() => request) },
    });
    assert.equal((await post("shop.Shop/read", json("a"), { "connect-timeout-ms": "20" })).status, 504);
  });

  test("a preflight and a GET, which have no body, are answered", async (t) => {
    const origin = "https://app.example";
    const { fetch } = await coldStart(t, { http: { origins: [origin], get: [Shop.methods.read] } });
    const preflight = await fetch(`${url}/shop.Shop/read`, { method: "OPTIONS", headers: { origin } });
    assert.deepEqual([preflight.status, preflight.headers.get("access-control-allow-origin")], [204, origin]);
    const query = new URLSearchParams({ encoding: "json", message: json("a & ä") }).toString();
    assert.equal(await (await fetch(`${url}/shop.Shop/read?${query}`)).text(), json("a & ä"));
  });
}
