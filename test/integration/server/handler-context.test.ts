import assert from "node:assert/strict";
import { test } from "node:test";
import {
  afterCall,
  type Context,
  createClient,
  createServer,
  currentContext,
  drainSignal,
  type Interceptor,
  type ServerOptions,
  service,
  string,
  unary,
} from "pipit";

const Shop = service("test.Shop", { signIn: unary(string, string) });

/** Makes one call with a secret in its metadata, and runs `use` in the handler. Rejects with the error of `use`. */
async function inHandler(
  use: (context: Context) => void,
  options: ServerOptions = {},
  interceptor: Interceptor = (request, next) => next(request),
): Promise<void> {
  const errors: unknown[] = [];
  const server = createServer({ ...options, onError: (error) => void errors.push(error) }).use(interceptor);
  server.handle(Shop, { signIn: (_, context) => (use(context), "") });
  await using client = createClient({ target: `127.0.0.1:${(await server.listen()).port}` });
  try {
    await client.service(Shop).signIn("", { metadata: { "x-api-key": "secret" } });
  } catch (error) {
    throw errors[0] ?? error;
  } finally {
    await server.close();
  }
}

test("a handler, an interceptor and an observer see one context", async () => {
  const seen: unknown[] = [];
  const see = (context: unknown): void => void seen.push(context);
  await inHandler(
    (context) => void seen.push(context, currentContext()),
    { observer: { serverCall: (context) => (see(context), { onEnd: see }) } },
    (request, next) => (see(currentContext()), next(request)),
  );
  assert.deepEqual([seen.length, new Set(seen).size], [5, 1]);
});

test("a context has no member that ends its call, and none that a logger would follow", () =>
  inHandler((context) => {
    const ends = ["reply", "end", "fail", "refuse", "cancel", "release"].filter((name) => name in context);
    assert.deepEqual([ends, JSON.stringify(context)], [[], "{}"]);
  }));

test("a proxy of a context, and an object that inherits from one, work as the context does", () =>
  inHandler((context) => {
    for (const other of [new Proxy(context, {}), Object.create(context) as Context]) {
      assert.equal(other.metadata.text("x-api-key"), "secret");
      assert.equal(other.signal, context.signal);
      assert.equal(drainSignal(other), drainSignal(context));
    }
  }));

test("afterCall rejects a spread copy of a context", () =>
  inHandler((context) => {
    // oxlint-disable-next-line typescript/no-misused-spread -- the mistake under test
    const copy = { ...context };
    // @ts-expect-error -- the compiler rejects the copy too
    assert.throws(() => afterCall(copy, () => {}), /afterCall needs a handler's context/);
  }));
