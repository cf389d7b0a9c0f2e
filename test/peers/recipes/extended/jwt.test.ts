// The JWT recipe of docs/authentication.md, as printed, with jose.
import assert from "node:assert/strict";
import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { test, type TestContext } from "node:test";
import { createServer as createPipitServer, service, string, struct, unary } from "pipit";
import { importCode } from "../../../../tooling/import-code.ts";
import { shopJwt } from "../../../recipes/shop.ts";
import { bearer, connect, listen, type Untyped } from "../../../recipes/support.ts";

const libraries = process.env["RECIPES"];
const jose = await importCode<Untyped>('export * from "jose";', { libraries });
const Account = service("test.Account", { whoAmI: unary(struct({}), string, { meta: { role: "anyone" } }) });

/** Starts a server with the recipe's `identify`. With `keys`, it verifies with those instead of the issuer's public key. */
async function start(t: TestContext, keys?: unknown) {
  const { publicKey, privateKey } = await jose.generateKeyPair("ES256");
  const { identify, expected } = await shopJwt(keys ?? publicKey, libraries);
  const server = createPipitServer<{ id: string }>({ identify }).handle(Account, { whoAmI: (_, { user }) => user.id });
  const account = connect(t, await listen(t, server)).service(Account);
  function sign(claims: object, alg = "ES256", key = privateKey): Promise<string> {
    const inAnHour = Math.floor(Date.now() / 1000) + 3600;
    const payload = { sub: "ada", iss: expected.issuer, aud: expected.audience, exp: inAnHour, ...claims };
    return new jose.SignJWT(payload).setProtectedHeader({ alg }).sign(key);
  }
  return { publicKey, expected, account, sign, whoAmI: (token: string) => account.whoAmI({}, bearer(token)) };
}

test("two users on one connection keep their own identities", async (t) => {
  const { sign, whoAmI } = await start(t);
  const users = Array.from({ length: 20 }, (_, index) => (index % 2 === 0 ? "ada" : "bob"));
  assert.deepEqual(await Promise.all(users.map(async (sub) => whoAmI(await sign({ sub })))), users);
});

test("every invalid token is unauthenticated, and none is a server error", async (t) => {
  const { account, expected, sign, whoAmI } = await start(t);
  const keyFor = async (alg: string) => (await jose.generateKeyPair(alg)).privateKey;
  const tokens = {
    expired: await sign({ exp: 1 }),
    "another issuer": await sign({ iss: "https://other.example.com/" }),
    "another audience": await sign({ aud: "other" }),
    "no subject": await sign({ sub: undefined }),
    "another key": await sign({}, "ES256", await keyFor("ES256")),
    HS256: await sign({}, "HS256", new Uint8Array(32)),
    ES384: await sign({}, "ES384", await keyFor("ES384")),
    unsigned: new jose.UnsecuredJWT({ sub: "ada", iss: expected.issuer, aud: expected.audience }).encode(),
    malformed: "a.b.c",
  };
  for (const [name, token] of Object.entries(tokens)) {
    await assert.rejects(whoAmI(token), { code: "unauthenticated" }, name);
  }
  await assert.rejects(account.whoAmI({}), { code: "unauthenticated" });
});

test("an outage of the issuer's key set is a server error, and the same token works afterwards", async (t) => {
  const stderr = t.mock.method(process.stderr, "write", () => true);
  let reply = { status: 503, body: "" };
  const issuer = createServer((_, response) => response.writeHead(reply.status).end(reply.body)).listen(0, "127.0.0.1");
  t.after(() => issuer.close().closeAllConnections());
  await once(issuer, "listening");
  const url = new URL(`http://127.0.0.1:${(issuer.address() as AddressInfo).port}`);
  const { publicKey, sign, whoAmI } = await start(t, jose.createRemoteJWKSet(url));
  const token = await sign({});

  await assert.rejects(whoAmI(token), { code: "internal" });
  reply = { status: 200, body: "{}" };
  await assert.rejects(whoAmI(token), { code: "internal" });
  assert.match(stderr.mock.calls.map((call) => call.arguments[0]).join(), /JOSEError[^]*JWKSInvalid/);
  reply = { status: 200, body: JSON.stringify({ keys: [await jose.exportJWK(publicKey)] }) };
  assert.equal(await whoAmI(token), "ada");
});
