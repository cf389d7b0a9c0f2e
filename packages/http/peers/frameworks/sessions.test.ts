// Two users and an anonymous caller use a mounted server at once, with each framework's own sessions.
import assert from "node:assert/strict";
import { AsyncLocalStorage } from "node:async_hooks";
import type { Server } from "node:http";
import { describe, test, type TestContext } from "node:test";
import { createClient } from "@pipit/client";
import { string, struct } from "@pipit/codec";
import { serverStream, service, unary } from "@pipit/core";
import { createServer } from "@pipit/server";
import { createFetchClient, webSocket } from "../../src/client.ts";
import { createLocals, type HttpHandler, httpHandler, type Locals } from "../../src/index.ts";
import { collect } from "../../test/server/adapters.ts";
import {
  express,
  host,
  listening,
  listenWithFastify,
  require,
  toFetchRequest,
  type Untyped,
  urlOf,
  webSocketWithCookie,
} from "./applications.ts";

const Account = service("app.Account", {
  names: serverStream(struct({}), string),
  rename: unary(string, string),
});
const secret = "a secret of at least 32 characters, for tests";

interface Session {
  user?: string;
}

/** An application whose route `/login/NAME` sets a session cookie. */
interface Application {
  readonly session: Locals<Session, Untyped[]>;
  /** The user according to the application's `AsyncLocalStorage`. */
  currentUser(): string | undefined;
  listen(rpc: () => HttpHandler<Untyped[]>): Promise<Server>;
}

const store = new AsyncLocalStorage<Session>();
const { contextStorage, getContext } = require("hono/context-storage");

const applications = {
  Express: {
    session: createLocals((request: Untyped) => request.session as Session),
    currentUser: () => store.getStore()?.user,
    async listen(rpc) {
      const sessions = require("express-session")({ secret, resave: false, saveUninitialized: false });
      const app = express().use(sessions, (request: Untyped, _: unknown, next: () => void) =>
        store.run(request.session, next),
      );
      app.get("/login/:user", (request: Untyped, response: Untyped) =>
        response.end((request.session.user = request.params.user)),
      );
      app.use("/rpc", (request: Untyped, response: Untyped, next: unknown) => rpc().node(request, response, next));
      return (await listening(app.listen(0, host))).on("upgrade", (request, socket, head) => {
        if (request.url === "/without-middleware") return rpc().upgrade(request, socket, head);
        socket.on("error", () => socket.destroy());
        sessions(request, {}, () => store.run((request as Untyped).session, rpc().upgrade, request, socket, head));
      });
    },
  },
  Fastify: {
    session: createLocals((_request, request: Untyped) => request.session as Session),
    currentUser: () => store.getStore()?.user,
    listen(rpc) {
      const app = require("fastify")();
      app.register(require("@fastify/cors"), { origin: "https://app.example" });
      app.register(require("@fastify/cookie"));
      app.register(require("@fastify/session"), { secret, saveUninitialized: false, cookie: { secure: false } });
      app.addHook("preHandler", (request: Untyped, _: unknown, done: () => void) => store.run(request.session, done));
      app.get("/login/:user", (request: Untyped) => (request.session.user = request.params.user));
      return listenWithFastify(app, (request, reply) => rpc().fetch(toFetchRequest(request, reply), request));
    },
  },
  Hono: {
    session: createLocals((_request, c: Untyped) => c.get("session") as Session),
    currentUser: () => getContext().get("session").user,
    listen(rpc) {
      const { getSignedCookie, setSignedCookie } = require("hono/cookie");
      const app = new (require("hono").Hono)().use(contextStorage(), async (c: Untyped, next: () => Promise<void>) => {
        c.set("session", { user: await getSignedCookie(c, secret, "user") });
        await next();
      });
      app.get(
        "/login/:user",
        async (c: Untyped) => (await setSignedCookie(c, "user", c.req.param("user"), secret), c.text("")),
      );
      app.all("/rpc/*", (c: Untyped) => rpc().fetch(c.req.raw, c));
      return listening(require("@hono/node-server").serve({ fetch: app.fetch, hostname: host, port: 0 }));
    },
  },
} satisfies Record<string, Application>;

/** Starts the application, and logs in Ada and Bob. With two slots, most of the concurrent calls are queued. */
async function start(t: TestContext, application: Application, isLazy = false) {
  const { session } = application;
  const create = (): HttpHandler<Untyped[]> => {
    const limits = { maxConcurrentCalls: 2, maxQueueWaitMs: 60_000, overloadProtection: false };
    const server = createServer({ ...limits, identify: async (call) => session.get(call)?.user }).handle(Account, {
      async *names(_, context) {
        yield context.user;
        await new Promise(setImmediate);
        yield `${session.get(context)?.user}`;
        yield `${application.currentUser()}`;
      },
      rename: (name, context) => ((session.get(context) as Session).user = name),
    });
    t.after(() => server.close({ graceMs: 0 }));
    return httpHandler(server, { locals: session });
  };
  let rpc = isLazy ? undefined : create();
  const url = urlOf(t, await application.listen(() => (rpc ??= create())));
  const logIn = async (user: string) => (await fetch(`${url}/login/${user}`)).headers.get("set-cookie")?.split(";")[0];
  return {
    url,
    cookies: { ada: await logIn("ada"), bob: await logIn("bob"), anonymous: "" } as Record<string, string>,
  };
}

type Names = (request: {}) => AsyncIterable<string>;

async function assertOwnUsers(cookies: Record<string, string>, connect: (cookie: string) => Names): Promise<void> {
  const callers = Object.entries(cookies).map(([user, cookie]) => ({ user, names: connect(cookie) }));
  const check = async ({ user, names }: (typeof callers)[number]): Promise<void> => {
    if (user === "anonymous") await assert.rejects(collect(names({})), { code: "unauthenticated" });
    else assert.deepEqual(await collect(names({})), [user, user, user]);
  };
  // A server that is created on first use is created in Ada's request.
  for (const caller of callers) await check(caller);
  await Promise.all(Array.from({ length: 10 }, () => callers.map(check)).flat());
}

function overWebSocket(t: TestContext, target: string, cookie: string): Names {
  const client = createClient({ target, transport: webSocket({ WebSocket: webSocketWithCookie(cookie) }) });
  t.after(() => client.close({ graceMs: 0 }));
  return client.service(Account).names;
}

const overFetch = (url: string, cookie: string) =>
  createFetchClient(Account, { url: `${url}/rpc`, headers: { cookie } });

for (const isLazy of [false, true]) {
  describe(`a server that is created ${isLazy ? "on first use" : "at the top level"}`, () => {
    for (const [name, application] of Object.entries(applications)) {
      test(`sees each caller's own session in ${name}`, async (t) => {
        const { url, cookies } = await start(t, application, isLazy);
        await assertOwnUsers(cookies, (cookie) => overFetch(url, cookie).names);
      });
    }

    test("sees each WebSocket's own session in Express", async (t) => {
      const { url, cookies } = await start(t, applications.Express, isLazy);
      await assertOwnUsers(cookies, (cookie) => overWebSocket(t, `${url}/rpc`, cookie));
    });
  });
}

test("a WebSocket is refused if the session middleware did not run for it", async (t) => {
  const { url, cookies } = await start(t, applications.Express);
  const names = overWebSocket(t, `${url}/without-middleware`, cookies["ada"] as string);
  await assert.rejects(collect(names({})), { code: "unavailable", message: /401/ });
});

for (const name of ["Express", "Fastify"] as const) {
  test(`${name} saves a handler's change to the session`, async (t) => {
    const { url, cookies } = await start(t, applications[name]);
    const { rename, names } = overFetch(url, cookies["ada"] as string);
    await rename("eve");
    assert.deepEqual(await collect(names({})), ["eve", "eve", "eve"]);
  });
}

test("a reply has the headers and cookies of Fastify's plugins", async (t) => {
  const { url, cookies } = await start(t, applications.Fastify);
  const headers = { "content-type": "application/json", cookie: cookies["ada"] as string };
  const response = await fetch(`${url}/rpc/app.Account/rename`, { method: "POST", headers, body: '"eve"' });
  assert.equal(await response.json(), "eve");
  assert.equal(response.headers.get("access-control-allow-origin"), "https://app.example");
  assert.match(response.headers.get("set-cookie") ?? "", /^sessionId=/);
});
