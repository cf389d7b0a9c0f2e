// The Express session of docs/frameworks.md and its upgrade listener, as printed.
import assert from "node:assert/strict";
import { test, type TestContext } from "node:test";
import { promisify } from "node:util";
import { createClient } from "@pipit/client";
import { string } from "@pipit/codec";
import { RpcError, serverStream, service, unary } from "@pipit/core";
import { importCode } from "../../../../tooling/import-code.ts";
import { codeBlock, replaced } from "../../../../tooling/manual.ts";
import { createFetchClient, webSocket } from "../../src/client.ts";
import { express, listening, type Untyped, urlOf, webSocketWithCookie } from "./applications.ts";

const Account = service("app.Account", {
  whoAmI: unary(string, string),
  rename: unary(string, string),
  watch: serverStream(string, string),
});

/** Starts the recipe, and beside it the application's own routes for login and logout. */
async function start(t: TestContext, middleware: Untyped[] = []) {
  const printed = replaced(codeBlock("docs/frameworks.md", "import expressSession"), "(3000)", '(0, "127.0.0.1")');
  const recipe = replaced(printed, "sessions, rpc.node", "sessions, ...middleware, rpc.node");
  const { server, session, sessions, httpServer } = await importCode<Untyped>(
    recipe + codeBlock("docs/websocket.md", "rpc.upgrade(request"),
    {
      libraries: process.env["FRAMEWORKS"],
      given: { middleware, process: { env: { SESSION_SECRET: "a secret for tests" } } },
      exports: ["server", "session", "sessions", "httpServer"],
    },
  );
  t.after(() => server.close({ graceMs: 0 }));
  const gate = { opened: Promise.resolve() };
  server.handle(Account, {
    whoAmI: (_: string, { user }: Untyped) => user,
    rename(name: string, context: unknown) {
      session.get(context).request.session.userId = name;
      return name;
    },
    async *watch(_: string, context: unknown) {
      yield "first";
      await gate.opened;
      if (!(await session.get(context).read())) throw new RpcError("unauthenticated", "Logged out");
      yield "second";
    },
  });
  const url = `${urlOf(t, httpServer.listening ? httpServer : await listening(httpServer))}/rpc`;

  let store: Untyped;
  const app = express().use(sessions);
  app.get("/login/:user", (request: Untyped, response: Untyped) => {
    store = request.sessionStore;
    request.session.userId = request.params.user;
    response.end();
  });
  app.get("/logout", (request: Untyped, response: Untyped) => request.session.destroy(() => response.end()));
  const appUrl = urlOf(t, await listening(app.listen(0, "127.0.0.1")));

  function clientsOf(cookie: string) {
    const client = createClient({ target: url, transport: webSocket({ WebSocket: webSocketWithCookie(cookie) }) });
    t.after(() => client.close({ graceMs: 0 }));
    return { socket: client.service(Account), http: createFetchClient(Account, { url, headers: { cookie } }) };
  }
  async function logIn(user: string) {
    const response = await fetch(`${appUrl}/login/${user}`);
    await response.text();
    const cookie = response.headers.get("set-cookie")?.split(";")[0] ?? "";
    return { ...clientsOf(cookie), logOut: () => fetch(`${appUrl}/logout`, { headers: { cookie } }) };
  }
  const [ada, bob] = await Promise.all([logIn("ada"), logIn("bob")]);
  return { ada, bob, anonymous: clientsOf(""), store, gate };
}

const unauthenticated = { code: "unauthenticated" };

test("a logout signs out the user's open WebSocket, and nobody else's", async (t) => {
  const { ada, bob, anonymous } = await start(t);
  const users = await Promise.all([ada.socket, bob.socket, ada.http, bob.http].map(({ whoAmI }) => whoAmI("")));
  assert.deepEqual(users, ["ada", "bob", "ada", "bob"]);
  await ada.logOut();
  for (const { whoAmI } of [ada.socket, ada.http, anonymous.socket, anonymous.http]) {
    await assert.rejects(whoAmI(""), unauthenticated);
  }
  assert.deepEqual([await bob.socket.whoAmI(""), await bob.http.whoAmI("")], ["bob", "bob"]);
});

test("a running subscription notices a logout through read()", async (t) => {
  const { ada, bob, gate } = await start(t);
  let open = () => {};
  gate.opened = new Promise((resolve) => {
    open = resolve;
  });
  const [overSocket, overHttp, other] = [ada.socket, ada.http, bob.socket].map(({ watch }) =>
    watch("")[Symbol.asyncIterator](),
  ) as Untyped[];
  await Promise.all([overSocket.next(), overHttp.next(), other.next()]);
  await ada.logOut();
  open();
  await assert.rejects(overSocket.next(), unauthenticated);
  await assert.rejects(overHttp.next(), unauthenticated);
  assert.equal((await other.next()).value, "second");
});

test("Express saves a handler's change to the session, and an open WebSocket sees it", async (t) => {
  const { ada } = await start(t);
  assert.equal(await ada.socket.whoAmI(""), "ada");
  await ada.http.rename("eve");
  assert.deepEqual([await ada.socket.whoAmI(""), await ada.http.whoAmI("")], ["eve", "eve"]);
});

test("an open WebSocket is refused while the store is down, and signed out if the store lost its sessions", async (t) => {
  const { ada, store } = await start(t);
  const stderr = t.mock.method(process.stderr, "write", () => true);
  const get = t.mock.method(store, "get");
  await ada.socket.whoAmI("");
  get.mock.mockImplementationOnce((_id: string, done: Untyped) => done(new Error("The store is down")));
  await assert.rejects(ada.socket.whoAmI(""), { code: "internal" });
  assert.match(stderr.mock.calls.map((call) => call.arguments[0]).join(), /The store is down/);
  assert.equal(await ada.socket.whoAmI(""), "ada");
  await promisify(store.clear.bind(store))();
  await assert.rejects(ada.socket.whoAmI(""), unauthenticated);
});

test("a store that reports a missing session as ENOENT makes the caller anonymous", async (t) => {
  const { ada, bob, anonymous, store } = await start(t);
  const get = store.get.bind(store);
  const missing = Object.assign(new Error("No such file"), { code: "ENOENT" });
  t.mock.method(store, "get", (id: string, done: Untyped) =>
    get(id, (_error: unknown, found: unknown) => (found ? done(null, found) : done(missing))),
  );
  assert.equal(await ada.socket.whoAmI(""), "ada");
  await ada.logOut();
  for (const { whoAmI } of [anonymous.http, ada.socket, ada.http]) await assert.rejects(whoAmI(""), unauthenticated);
  assert.equal(await bob.http.whoAmI(""), "bob");
});

test("a user whom a middleware signs in is known in the same request only if it saves the session", async (t) => {
  let saves = false;
  function signIn(request: Untyped, _response: unknown, next: () => void) {
    request.session.userId = "eve";
    if (saves) request.session.save(next);
    else next();
  }
  const { anonymous } = await start(t, [signIn]);
  await assert.rejects(anonymous.http.whoAmI(""), unauthenticated);
  saves = true;
  assert.equal(await anonymous.http.whoAmI(""), "eve");
});
