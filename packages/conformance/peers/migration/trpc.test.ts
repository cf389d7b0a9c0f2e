// Shows what docs/migrating-from-trpc.md says. In every pair of results, tRPC comes first and Pipit second.
import assert from "node:assert/strict";
import { test, type TestContext } from "node:test";
import { createLocalClient, httpHandler } from "@pipit/http";
import { createFetchClient } from "@pipit/http/client";
import { RpcError, service, unary } from "@pipit/protocol";
import { createServer } from "@pipit/server";
import * as z from "zod";
import { load, projectOf, readGuide, testDifferences, type Untyped } from "./guide.ts";

const { initTRPC, TRPCError } = load("@trpc/server");
const { fetchRequestHandler } = load("@trpc/server/adapters/fetch");
const { createTRPCClient, httpBatchLink } = load("@trpc/client");
const superjson = load("superjson").default;

const guide = readGuide("migrating-from-trpc.md");
const url = "http://localhost/rpc"; // never connected to: each client's `fetch` calls its handler
const trpcError = new TRPCError({ code: "NOT_FOUND", message: "No such post" });
const rpcError = new RpcError("not_found", "No such post");

interface Procedure {
  readonly input?: z.ZodType;
  readonly output?: z.ZodType;
  readonly transformer?: unknown;
  readonly resolve: (input: Untyped) => unknown;
}

/** A procedure as one library serves it, and what its calls have caused. */
interface Served {
  readonly call: (input?: unknown) => Promise<Untyped>;
  readonly callLocally: () => Promise<Untyped>;
  readonly exchanges: { readonly request: Request; readonly body: string }[];
  readonly middlewareRuns: () => number;
}

test("the guide's router and its port agree, and its middleware guards one method", async (t) => {
  const [before, after] = [projectOf(t, guide), projectOf(t, guide)];
  const { appRouter } = await import(`${before}/router.ts`);
  const { Posts } = await import(`${after}/contract.ts`);
  const { rpc, server } = await import(`${after}/rpc.ts`);
  t.after(() => server.close());
  const signedIn: Untyped = createLocalClient(Posts, rpc, { headers: { authorization: "Bearer s3cret" } });
  const post = { id: 2, title: "Hi", author: "ada" };
  for (const [ada, anonymous] of [
    [appRouter.createCaller({ user: "ada" }).posts, appRouter.createCaller({}).posts],
    [signedIn, createLocalClient(Posts, rpc)],
  ]) {
    assert.deepEqual([await ada.add({ title: "Hi" }), await anonymous.get({ id: 2 })], [post, post]);
    await assert.rejects(anonymous.add({ title: "Hi" }), { code: /UNAUTHORIZED|unauthenticated/ });
    await assert.rejects(ada.add({ title: "" }), { code: /BAD_REQUEST|invalid_argument/ });
    await assert.rejects(ada.get({ id: 3 }), { code: /not_found/i });
  }
  await import(`${after}/editors-only.ts`);
  await assert.rejects(signedIn.add({ title: "Hi" }), { code: "permission_denied" });
  assert.deepEqual(await signedIn.get({ id: 2 }), post);
});

testDifferences(guide, {
  "`.transform()` in an output schema": async (t) => {
    const output = z.object({ hash: z.string() }).transform(({ hash }) => ({ hasPassword: hash !== "" }));
    const both = serve(t, { output, resolve: () => ({ hash: "secret" }) });
    for (const { call } of both) assert.deepEqual(await call(), { hasPassword: true });
    assert.deepEqual(
      both.map(({ exchanges }) => exchanges[0]?.body.includes("secret")),
      [false, true],
    );
  },
  "Small `bigint` in a reply without a schema": async (t) => {
    const procedure = { transformer: superjson, resolve: () => ({ id: 7n }) };
    assert.deepEqual(await results(t, procedure), [{ id: 7n }, { id: 7 }]);
    assert.deepEqual(await results(t, { ...procedure, output: z.object({ id: z.bigint() }) }), [
      { id: 7n },
      { id: 7n },
    ]);
  },
  "`Date`": async (t) => {
    assert.deepEqual(await results(t, { resolve: () => new Date(0) }), [new Date(0).toISOString(), new Date(0)]);
  },
  "`URL` and `RegExp`": async (t) => {
    assert.deepEqual(await results(t, { transformer: superjson, resolve: () => new URL(url) }), [new URL(url), url]);
    const [before, after] = await results(t, { transformer: superjson, resolve: () => /a/ });
    assert.deepEqual([before, after.code], [/a/, "internal"]);
  },
  "`undefined` property": async (t) => {
    const procedure = {
      transformer: superjson,
      input: z.object({ email: z.string().optional() }),
      resolve: Object.keys,
    };
    assert.deepEqual(await results(t, procedure, { email: undefined }), [["email"], []]);
  },
  "`error.message`": async (t) => {
    const [[before], [, after]] = [await failures(t, trpcError), await failures(t, rpcError)];
    assert.deepEqual([before.message, after.serverMessage], ["No such post", "No such post"]);
    assert.match(after.message, /^blog\.Posts\/get/);
  },
  "Error code": async (t) => {
    const [[before], [, after]] = [await failures(t, trpcError), await failures(t, rpcError)];
    assert.deepEqual([before.data.code, after.data, after.code], ["NOT_FOUND", undefined, "not_found"]);
  },
  "Plain `Error` from a handler": async (t) => {
    const errors = await failures(t, new Error("Name taken"));
    assert.deepEqual(
      errors.map(({ message }) => message.includes("Name taken")),
      [true, false],
    );
  },
  "`TRPCError` from a shared helper": async (t) => {
    const [before, after] = await failures(t, trpcError);
    assert.deepEqual([before.data.code, after.code], ["NOT_FOUND", "internal"]);
  },
  "Error in a server-side call": async (t) => {
    const redirect = new Error("NEXT_REDIRECT");
    const [before, after] = serve(t, { resolve: () => Promise.reject(redirect) });
    await assert.rejects(before.callLocally(), { cause: redirect });
    await assert.rejects(after.callLocally(), ({ code, cause }: RpcError) => code === "internal" && cause !== redirect);
  },
  "Invalid input": async (t) => {
    const both = serve(t, { input: z.string(), resolve: String });
    for (const { call } of both) await assert.rejects(call(7));
    assert.deepEqual(
      both.map(({ middlewareRuns }) => middlewareRuns()),
      [1, 0],
    );
  },
  Query: async (t) => {
    assert.deepEqual(
      (await requestsOf(t, 1)).map(([request]) => request?.method),
      ["GET", "POST"],
    );
  },
  "Concurrent calls": async (t) => {
    assert.deepEqual(
      (await requestsOf(t, 3)).map(({ length }) => length),
      [1, 3],
    );
  },
  "Slow call": async (t) => {
    const [before, after] = serve(t, { resolve: () => timedOut });
    // tRPC's handler answers only after Pipit's call has failed.
    const timedOut: Promise<string> = after.call().catch(({ code }: RpcError) => code);
    assert.equal(await before.call(), "deadline_exceeded");
  },
});

/** The reply or error of each library. */
function results(t: TestContext, procedure: Procedure, input?: unknown): Promise<Untyped[]> {
  return Promise.all(serve(t, procedure).map(({ call }) => call(input).catch((error: unknown) => error)));
}

function failures(t: TestContext, thrown: Error): Promise<Untyped[]> {
  return results(t, { resolve: () => Promise.reject(thrown) });
}

/** The HTTP requests that each library makes for `count` concurrent calls. */
async function requestsOf(t: TestContext, count: number): Promise<Request[][]> {
  const both = serve(t, { resolve: String });
  for (const { call } of both) await Promise.all(Array.from({ length: count }, (_, i) => call(i)));
  return both.map(({ exchanges }) => exchanges.map(({ request }) => request));
}

function serve(t: TestContext, procedure: Procedure): [Served, Served] {
  return [serveWithTrpc(t, procedure), serveWithPipit(t, procedure)];
}

function serveWithTrpc(t: TestContext, { input = z.any(), output = z.any(), transformer, resolve }: Procedure): Served {
  const trpc = initTRPC.create({ transformer });
  const middleware = t.mock.fn(({ next }: Untyped) => next());
  const procedure = trpc.procedure.use(middleware).input(input).output(output);
  const router = trpc.router({ get: procedure.query((call: Untyped) => resolve(call.input)) });
  const { fetch, exchanges } = recorded((req) => fetchRequestHandler({ endpoint: "/rpc", req, router }));
  const client = createTRPCClient({ links: [httpBatchLink({ url, fetch, transformer })] });
  return {
    call: (request) => client.get.query(request),
    callLocally: () => router.createCaller({}).get(),
    exchanges,
    middlewareRuns: () => middleware.mock.callCount(),
  };
}

function serveWithPipit(t: TestContext, { input = z.any(), output = z.custom(), resolve }: Procedure): Served {
  const Posts = service("blog.Posts", { get: unary(input, output, { idempotency: "safe" }) });
  const interceptor = t.mock.fn((request: Untyped, next: Untyped) => next(request));
  const server = createServer({ onError() {} })
    .use(interceptor)
    .handle(Posts, { get: resolve });
  t.after(() => server.close());
  const rpc = httpHandler(server);
  const { fetch, exchanges } = recorded(rpc.fetch);
  return {
    call: (request) => createFetchClient(Posts, { url, fetch }).get(request),
    callLocally: () => createLocalClient(Posts, rpc).get(undefined),
    exchanges,
    middlewareRuns: () => interceptor.mock.callCount(),
  };
}

/** A `fetch` that calls a handler, and records the requests and the bodies of the responses. */
function recorded(
  handle: (request: Request) => Promise<Response>,
): Pick<Served, "exchanges"> & { fetch: typeof fetch } {
  const exchanges: Served["exchanges"] = [];
  return {
    exchanges,
    async fetch(target, init) {
      const request = new Request(target, init);
      const response = await handle(request);
      exchanges.push({ request, body: await response.clone().text() });
      return response;
    },
  };
}
