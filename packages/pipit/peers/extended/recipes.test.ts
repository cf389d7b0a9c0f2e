// Runs in its own process: msw replaces `fetch`.
// Runs the files of docs/frameworks.md and examples/mcp-tools with the libraries that they name.
import assert from "node:assert/strict";
import { EventEmitter, once } from "node:events";
import { mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { createRequire } from "node:module";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { after, test, type TestContext } from "node:test";
import { pathToFileURL } from "node:url";
import { createFetchClient } from "@pipit/http/client";
import { codeBlock, replaced } from "../../../../tooling/manual.ts";
import { root } from "../../../../tooling/repository.ts";
import { run } from "../../../../tooling/run.ts";

/** The libraries are installed outside of the workspaces, so their types are missing. */
// oxlint-disable-next-line typescript/no-explicit-any
type Untyped = any;

const libraries = process.env["RECIPE_LIBRARIES"] as string;
const pages: Record<string, string> = { "rest.ts": "docs/frameworks.md", "mocks.ts": "docs/testing.md" };

/** A file as the manual prints it, or else as the example has it. */
function sourceOf(name: string): string {
  const page = pages[name];
  return page === undefined
    ? readFileSync(join(root, "examples/mcp-tools", name), "utf8")
    : codeBlock(page, `// ${name}\n`);
}

const files = ["shop", "rest", "tools", "mcp", "ai-tools", "mocks"].map((name) => `${name}.ts`);
const folder = mkdtempSync(join(tmpdir(), "pipit-recipes-"));
after(() => rmSync(folder, { recursive: true }));
writeFileSync(join(folder, "package.json"), '{ "type": "module" }');
for (const name of files) writeFileSync(join(folder, name), sourceOf(name));
const modules = join(folder, "node_modules");
mkdirSync(modules);
for (const name of ["@modelcontextprotocol", "ai", "hono", "msw", "zod"])
  symlinkSync(join(libraries, name), join(modules, name));
for (const name of ["pipit", "@types"]) symlinkSync(join(root, "node_modules", name), join(modules, name));

const library: (name: string) => Untyped = createRequire(libraries);
const recipe = (name: string): Promise<Untyped> => import(pathToFileURL(join(folder, name)).href);

/** Writes the recipes into a folder of their own, with some of their files replaced. */
function variant(name: string, changed: Record<string, string>): void {
  mkdirSync(join(folder, name));
  for (const file of files) writeFileSync(join(folder, name, file), changed[file] ?? sourceOf(file));
}

/** Writes a variant whose shop has a second user, and lists the orders that it has run. */
async function shopWithOrders(name: string): Promise<string[]> {
  let shop = replaced(sourceOf("shop.ts"), '"ada"]', '"ada"], ["Bearer b0b", "bob"]');
  shop = replaced(shop, "{ user }) => ", "{ user }) => orders.push(user) && ");
  variant(name, { "shop.ts": `export const orders = [];\n${shop}` });
  return (await recipe(`${name}/shop.ts`)).orders;
}

const token = "Bearer s3cret";
const order = { sku: "tea", at: "2030-01-31T12:00:00Z" };
const confirmation = "ada gets tea at 2030-01-31T12:00:00.000Z";

test("the recipes compile", async () => {
  const flags = "--noEmit --strict --skipLibCheck --module nodenext --types node --allowImportingTsExtensions";
  const args = [
    ...flags.split(" "),
    "--lib",
    "esnext",
    "--noUncheckedIndexedAccess",
    "--customConditions",
    "pipit-source",
    ...files,
  ];
  const { ok, output } = await run(join(root, "node_modules/.bin/tsc"), args, { cwd: folder, timeoutMs: 600_000 });
  assert.ok(ok, output);
});

test("the Hono route lets caches keep and revalidate replies, but not errors", async () => {
  const { app } = await recipe("rest.ts");
  const first = await app.request("/prices/tea");
  assert.deepEqual([await first.json(), first.headers.get("cache-control")], [{ cents: 450 }, "public, max-age=60"]);
  const second = await app.request("/prices/tea", { headers: { "if-none-match": first.headers.get("etag") } });
  assert.equal(second.status, 304);
  for (const [sku, expected] of [
    ["gin", 404],
    ["x".repeat(21), 400],
  ]) {
    const { status, headers } = await app.request(`/prices/${sku}`);
    assert.deepEqual([status, headers.get("cache-control")], [expected, null]);
  }
});

test("the Hono route decodes its id, and cancels the call when its caller leaves", async () => {
  variant("routes", { "shop.ts": replaced(sourceOf("shop.ts"), '["tea", 450]', '["A 7", 700]') });
  const [{ app }, { server }] = [await recipe("routes/rest.ts"), await recipe("routes/shop.ts")];
  assert.deepEqual(await (await app.request("/prices/A%207?from=mail")).json(), { cents: 700 });

  const caller = new AbortController();
  const cancelled = new Promise((resolve) => {
    server.use(async (request: Untyped, next: Untyped) => {
      const aborted = once(request.signal, "abort");
      setImmediate(() => caller.abort());
      resolve(await aborted);
      return next(request);
    });
  });
  app.onError((_error: unknown, c: Untyped) => c.body(null, 500));
  const response = await app.request("/prices/A%207", { signal: caller.signal });
  await cancelled;
  assert.deepEqual([response.status, response.headers.get("cache-control")], [500, null]);
});

/** Connects MCP's client to the `handleMcp` of a file. Each request is delivered `deliveries` times. */
async function connectMcp(
  t: TestContext,
  file: string,
  headers: object,
  { deliveries = 1, sessionId }: { deliveries?: number; sessionId?: string } = {},
): Promise<Untyped> {
  const { handleMcp } = await recipe(file);
  const { Client } = library("@modelcontextprotocol/sdk/client/index.js");
  const { StreamableHTTPClientTransport } = library("@modelcontextprotocol/sdk/client/streamableHttp.js");
  const client = new Client({ name: "test", version: "1" });
  t.after(() => client.close());
  const options = {
    sessionId,
    requestInit: { headers },
    async fetch(url: URL, init: RequestInit) {
      for (let lost = 1; lost < deliveries; lost++) await handleMcp(new Request(url, init));
      return handleMcp(new Request(url, init));
    },
  };
  await client.connect(new StreamableHTTPClientTransport(new URL("http://localhost/mcp"), options));
  return client;
}

test("MCP's client gets only the offered tools, and calls them with its own token", async (t) => {
  const connect = (headers: object): Promise<Untyped> => connectMcp(t, "mcp.ts", headers);
  const [user, anonymous] = [await connect({ authorization: token }), await connect({})];
  const { tools } = await user.listTools();
  assert.deepEqual(
    tools.map(({ name }: Untyped) => name),
    ["example_Shop_price", "example_Shop_order"],
  );
  assert.equal(tools[1].description, "Orders a product for a delivery time.");
  assert.deepEqual(tools[1].inputSchema.properties.at, { type: "string", format: "date-time" });
  const [ordered, refused, invalid] = await Promise.all([
    user.callTool({ name: "example_Shop_order", arguments: order }),
    anonymous.callTool({ name: "example_Shop_order", arguments: order }),
    user.callTool({ name: "example_Shop_order", arguments: { ...order, at: "soon" } }),
  ]);
  assert.deepEqual([ordered.isError, refused.isError, invalid.isError], [false, true, true]);
  assert.equal(JSON.parse(ordered.content[0].text), confirmation);
  assert.match(refused.content[0].text, /unauthenticated/);
  assert.match(invalid.content[0].text, /\$\.at/);
  await assert.rejects(user.callTool({ name: "example_Shop_remove", arguments: { sku: "tea" } }), /No tool/);
  await assert.rejects(connect({ origin: "http://localhost:3000" }), { code: 403 });
});

test("MCP's client lists a method that takes a union, and tells methods of the same name apart", async (t) => {
  const notes = `import { createServer, service, unary } from "pipit";
import { httpHandler } from "pipit/http";
import * as z from "zod";
const Note = z.discriminatedUnion("kind", [z.object({ kind: z.literal("link") }), z.object({ kind: z.literal("text") })]);
const [Keys, Tags] = ["app.Keys", "app.Tags"].map((name) => service(name, { create: unary(Note, z.string()) }));
export const offered = [Keys.methods.create, Tags.methods.create];
const server = createServer({ strict: { except: ["authentication"] } });
export const rpc = httpHandler(server.handle(Keys, { create: () => "key" }).handle(Tags, { create: () => "tag" }));`;
  const tools = replaced(replaced(sourceOf("tools.ts"), /const offered = .*/, ""), "rpc, Shop }", "offered, rpc }");
  variant("notes", { "shop.ts": notes, "tools.ts": tools });
  const client = await connectMcp(t, "notes/mcp.ts", {});
  const replies = [];
  for (const { name } of (await client.listTools()).tools) {
    replies.push((await client.callTool({ name, arguments: { kind: "text" } })).content[0].text);
  }
  assert.deepEqual(replies, ['"key"', '"tag"']);
});

test("an MCP client that reconnects with a stored session id, and so repeats its request ids, loses no order", async (t) => {
  const orders = await shopWithOrders("mcp-orders");
  async function buy(authorization: string, sku: string): Promise<string> {
    const client = await connectMcp(t, "mcp-orders/mcp.ts", { authorization }, { sessionId: "stored" });
    const { content } = await client.callTool({ name: "example_Shop_order", arguments: { ...order, sku } });
    return content[0].text;
  }
  const [forAda, forBob] = await Promise.all([buy(token, "tea"), buy("Bearer b0b", "tea")]);
  assert.match(forAda, /ada gets tea/);
  assert.match(forBob, /bob gets tea/);
  await buy(token, "tea");
  assert.match(await buy(token, "cup"), /ada gets cup/);
  assert.deepEqual(orders.toSorted(), ["ada", "ada", "ada", "bob"]);
});

test("an MCP request that is delivered twice orders twice, as the README warns", async (t) => {
  const orders = await shopWithOrders("mcp-duplicates");
  const client = await connectMcp(t, "mcp-duplicates/mcp.ts", { authorization: token }, { deliveries: 2 });
  await client.callTool({ name: "example_Shop_order", arguments: order });
  assert.deepEqual(orders, ["ada", "ada"]);
});

/** Writes a variant whose calls wait in the server. The returned function starts a tool call, and awaits its arrival. */
async function shopWithHeldCalls(name: string) {
  await shopWithOrders(name);
  const { server } = await recipe(`${name}/shop.ts`);
  const arrivals = new EventEmitter();
  server.use(async (request: Untyped, next: Untyped) => {
    await new Promise((release) => arrivals.emit("call", request.signal, release));
    return next(request);
  });
  return async (client: Untyped, method = "price") => {
    const [arrival, caller] = [once(arrivals, "call"), new AbortController()];
    const options = { signal: caller.signal, timeout: 600_000 };
    const result: Promise<string> = client
      .callTool({ name: `example_Shop_${method}`, arguments: order }, undefined, options)
      .then(
        ({ content }: Untyped) => content[0].text,
        () => "rejected",
      );
    const [signal, release] = (await arrival) as [AbortSignal, () => void];
    return { caller, result, signal, release };
  };
}

test("an MCP client's cancellation aborts its handler, and no other call with the same request id", async (t) => {
  const start = await shopWithHeldCalls("mcp-cancel");
  const connect = (authorization: string, options = {}) =>
    connectMcp(t, "mcp-cancel/mcp.ts", { authorization }, options);
  const [ada, adaElsewhere] = [await connect(token), await connect(token)];
  // A client with a session id skips the handshake, so the ping gives its call the same request id.
  const bob = await connect("Bearer b0b", { sessionId: ada.transport.sessionId });
  await bob.ping();
  const cancelled = await start(ada);
  const others = [await start(ada), await start(adaElsewhere), await start(bob)];

  const aborted = once(cancelled.signal, "abort");
  cancelled.caller.abort();
  await aborted;
  assert.equal(await cancelled.result, "rejected");
  for (const { signal, release, result } of others) {
    assert.equal(signal.aborted, false);
    release();
    assert.equal(await result, "450");
  }
});

test("an MCP client that has reconnected can cancel a call whose request id an older call had", async (t) => {
  const start = await shopWithHeldCalls("mcp-cancel-reused");
  const connect = () => connectMcp(t, "mcp-cancel-reused/mcp.ts", { authorization: token }, { sessionId: "stored" });
  const older = await start(await connect());
  const client = await connect();
  const [reused, later] = [await start(client), await start(client)];
  older.release();
  await older.result;

  const aborted = once(later.signal, "abort");
  reused.caller.abort();
  later.caller.abort();
  await aborted;
  assert.equal(reused.signal.aborted, true);
});

test("an MCP client's cancellation does not stop a once method, as the README warns", async (t) => {
  const start = await shopWithHeldCalls("mcp-cancel-once");
  const client = await connectMcp(t, "mcp-cancel-once/mcp.ts", { authorization: token });
  const [ordering, reading] = [await start(client, "order"), await start(client)];
  const aborted = once(reading.signal, "abort");
  ordering.caller.abort();
  reading.caller.abort();
  await aborted;
  assert.equal(ordering.signal.aborted, false);
  ordering.release();
});

test("an MCP request whose connection closes aborts its handler", async () => {
  const start = await shopWithHeldCalls("mcp-leave");
  const { handleMcp } = await recipe("mcp-leave/mcp.ts");
  const { caller, signal } = await start({
    async callTool(params: object, _schema: undefined, options: { signal: AbortSignal }) {
      const request = new Request("http://localhost/mcp", {
        method: "POST",
        headers: {
          authorization: token,
          accept: "application/json, text/event-stream",
          "content-type": "application/json",
        },
        body: JSON.stringify({ jsonrpc: "2.0", id: 1, method: "tools/call", params }),
        signal: options.signal,
      });
      return (await (await handleMcp(request)).json()).result;
    },
  });
  const aborted = once(signal, "abort");
  caller.abort();
  await aborted;
  assert.equal(signal.aborted, true);
});

test("a repeated tool call of the AI SDK orders once for each user and chat, and other methods get no key", async (t) => {
  const orders = await shopWithOrders("ai-orders");
  const [{ toolsFor }, { rpc }] = [await recipe("ai-orders/ai-tools.ts"), await recipe("ai-orders/shop.ts")];
  const buy = (authorization: string, chat: string, toolCallId: string) =>
    toolsFor(authorization, chat).example_Shop_order.execute(order, { toolCallId });
  const longId = "茶".repeat(500);
  const replies = await Promise.all([buy(token, "a", longId), buy(token, "a", longId), buy("Bearer b0b", "a", longId)]);
  assert.deepEqual(
    replies.map(({ text }) => JSON.parse(text).split(" ")[0]),
    ["ada", "ada", "bob"],
  );
  assert.deepEqual(orders.toSorted(), ["ada", "bob"]);
  await buy(token, "a", "next");
  await buy(token, "b", longId);
  assert.equal(orders.length, 4);

  const sent = t.mock.method(rpc, "fetch");
  await toolsFor(token, "a").example_Shop_price.execute({ sku: "tea" }, { toolCallId: "1" });
  assert.equal(sent.mock.calls[0]?.arguments[0].headers.has("pipit-key"), false);
});

test("a model of the AI SDK calls only the offered tools, and never sees the token", async () => {
  const { toolsFor } = await recipe("ai-tools.ts");
  const { generateText, stepCountIs } = library("ai");
  async function resultOf(toolName: string, authorization: string): Promise<Untyped> {
    const model = new (library("ai/test").MockLanguageModelV3)({
      doGenerate: {
        content: [{ type: "tool-call", toolCallId: "1", toolName, input: JSON.stringify(order) }],
        finishReason: { unified: "tool-calls" },
        usage: { inputTokens: {}, outputTokens: {} },
        warnings: [],
      },
    });
    await generateText({
      model,
      prompt: "Tea, please",
      tools: toolsFor(authorization, "chat"),
      stopWhen: stepCountIs(2),
    });
    const [first, second] = model.doGenerateCalls;
    assert.deepEqual(
      first.tools.map(({ name }: Untyped) => name),
      ["example_Shop_price", "example_Shop_order"],
    );
    assert.doesNotMatch(JSON.stringify(second), /s3cret/);
    return second.prompt.at(-1).content[0].output.value;
  }
  assert.deepEqual(await resultOf("example_Shop_order", token), { isError: false, text: JSON.stringify(confirmation) });
  assert.match((await resultOf("example_Shop_order", "Bearer wrong")).text, /unauthenticated/);
  assert.match(await resultOf("example_Shop_remove", token), /unavailable tool/);
});

test("MSW answers the fetch client with replies and errors", async (t) => {
  const [{ mocks }, { Shop }] = [await recipe("mocks.ts"), await recipe("shop.ts")];
  mocks.listen({ onUnhandledFrame: "error" });
  t.after(() => mocks.close());
  const shop: Untyped = createFetchClient(Shop, {
    url: "http://localhost/rpc",
    headers: { authorization: token },
    timeoutMs: 600_000,
  });
  assert.equal(await shop.order({ ...order, at: new Date(order.at) }), confirmation);
  await assert.rejects(shop.price({ sku: "gin" }), { code: "not_found" });
});
