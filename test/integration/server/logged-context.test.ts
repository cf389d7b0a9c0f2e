import assert from "node:assert/strict";
import { test } from "node:test";
import { inspect } from "node:util";
import { type Context, createClient, createServer, service, string, unary } from "pipit";

const Shop = service("test.Shop", { signIn: unary(string, string) });

/** Returns what `print` makes of the context of a call whose user, metadata and request are secrets. */
async function printed(print: (context: Context) => string): Promise<string> {
  await using server = createServer({ identify: ({ metadata }) => metadata.text("x-api-key") });
  server.handle(Shop, { signIn: (_, context) => print(context) });
  await using client = createClient({ target: `127.0.0.1:${(await server.listen()).port}` });
  return await client.service(Shop).signIn("secret password", { metadata: { "x-api-key": "secret key" } });
}

test("a logged context is one line without secrets", async () => {
  assert.equal(
    await printed((context) => inspect(context, { depth: 9 })),
    "Context { method: test.Shop/signIn, protocol: pipit, attempt: 1, user: (hidden), metadata: [x-api-key] }",
  );
});

test("a proxy of a context can be logged, and so can an object that inherits from one", async () => {
  const text = await printed((context) =>
    inspect([new Proxy(context, {}), Object.assign(Object.create(context), { db: 7 })]),
  );
  assert.match(text, /db: 7/);
});
