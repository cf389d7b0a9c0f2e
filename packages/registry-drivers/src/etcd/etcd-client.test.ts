import assert from "node:assert/strict";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { test } from "node:test";
import { fakeClock } from "../../../registry/test/fake-clock.ts";
import { listenOnLoopback } from "../../test/remote/loopback-server.ts";
import { RegistryRefusal } from "../remote/driver.ts";
import { EtcdClient, EtcdError } from "./etcd-client.ts";
import { etcdDriver } from "./etcd-driver.ts";

/** How etcd refuses a token, by what has happened to it. */
const refusals = {
  "has expired": { code: 16, message: "etcdserver: invalid auth token" },
  "is older than a change of users or roles": { code: 3, message: "etcdserver: revision of auth store is old" },
  "is missing, since authentication was off": { code: 3, message: "etcdserver: user name is empty" },
  "is not wanted any more": { code: 9, message: "etcdserver: authentication is not enabled" },
};

for (const [what, refusal] of Object.entries(refusals)) {
  test(`a token that ${what} is replaced`, async (t) => {
    const server = await startServer(t);
    assert.deepEqual(await server.client.call("/v3/kv/range", {}), { token: "token-1" });
    server.refuse("token-1", refusal);
    assert.deepEqual(await server.client.call("/v3/kv/range", {}), { token: "token-2" });
    // As calls that stream wrap it.
    server.refuse("token-2", { error: { grpc_code: refusal.code, message: refusal.message } });
    assert.deepEqual(await server.client.call("/v3/lease/keepalive", {}), { token: "token-3" });
  });
}

test("calls that are refused together log in once, and a call that stays refused fails", async (t) => {
  const server = await startServer(t);
  await server.client.call("/v3/kv/range", {});
  server.refuse("token-1", refusals["has expired"]);
  const answers = await Promise.all([1, 2, 3].map(() => server.client.call("/v3/kv/range", {})));
  assert.deepEqual(answers, [{ token: "token-2" }, { token: "token-2" }, { token: "token-2" }]);
  for (const token of ["token-2", "token-3"])
    server.refuse(token, { code: 3, message: "etcdserver: key is not provided" });
  await assert.rejects(
    server.client.call("/v3/kv/range", {}),
    (error) => error instanceof EtcdError && error.code === 3,
  );
});

test("a failed login is final only if etcd rejects the credentials", async (t) => {
  const server = await startServer(t);
  for (const [code, message, isFinal] of [
    [14, "etcdserver: leader changed", false],
    [8, "etcdserver: too many requests", false],
    [2, "context deadline exceeded", false],
    [3, "etcdserver: authentication failed, invalid user ID or password", true],
  ] as const) {
    server.refuse(undefined, { code, message });
    await assert.rejects(
      server.client.call("/v3/kv/range", {}),
      (error) => error instanceof RegistryRefusal === isFinal,
    );
  }
});

test("a request that a learner rejects goes to the next member", async (t) => {
  const learner = await startServer(t);
  learner.refuse(undefined, { code: 9, message: "etcdserver: rpc not supported for learner" });
  await assert.rejects(learner.client.call("/v3/kv/range", {}), /not supported for learner/);
  const { client } = await startServer(t, [learner.url]);
  assert.deepEqual(await client.call("/v3/kv/range", {}), { token: "token-1" });
});

// Traefik cuts a request whose body stays open after 60 s, and nginx after `client_body_timeout`.
test("a watch sends a complete request", async (t) => {
  let length: string | undefined;
  const server = createServer((request, response) => {
    if (request.url !== "/v3/watch") return void response.end('{"header":{"revision":"1"}}');
    length = request.headers["content-length"];
    response.end();
  });
  using loopback = await listenOnLoopback(server);
  const clock = fakeClock();
  const endpoints = [new URL(`http://127.0.0.1:${loopback.port}`)];
  const client = new EtcdClient({ endpoints, tls: undefined, credentials: undefined, clock });
  t.after(() => client.close());
  const driver = etcdDriver({ client, server: "etcd", prefix: "", ttlMs: 10_000, clock });
  const listener = { onEntries() {}, onIgnored() {} };
  await assert.rejects(driver.watch("quotes", listener, new AbortController().signal), /closed the connection/);
  assert.notEqual(length, undefined);
});

interface FakeEtcd {
  readonly url: URL;
  readonly client: EtcdClient;
  /** From now on calls with this token get this answer. */
  refuse(token: string | undefined, answer: object): void;
}

/** An etcd that gives out `token-1`, `token-2` and so on, and answers each call with its token. */
async function startServer(t: { after(fn: () => void): void }, before: readonly URL[] = []): Promise<FakeEtcd> {
  const refused = new Map<string | undefined, object>();
  let logins = 0;
  const server = createServer((request, response) => {
    const token = request.headers.authorization;
    const refusal = refused.get(token);
    if (refusal === undefined && request.url === "/v3/auth/authenticate")
      response.end(JSON.stringify({ token: `token-${++logins}` }));
    else if (refusal === undefined) response.end(JSON.stringify({ token }));
    else response.writeHead(400).end(JSON.stringify(refusal));
  });
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
  const url = new URL(`http://127.0.0.1:${(server.address() as AddressInfo).port}`);
  const client = new EtcdClient({
    endpoints: [...before, url],
    tls: undefined,
    credentials: { user: "ada", password: async () => "secret" },
    clock: fakeClock(),
  });
  t.after(() => {
    client.close();
    server.close();
    server.closeAllConnections();
  });
  return { url, client, refuse: (token, answer) => void refused.set(token, answer) };
}
