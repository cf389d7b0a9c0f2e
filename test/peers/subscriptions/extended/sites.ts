// Two sites that serve the first subscription of docs/subscriptions.md, built from the manual's blocks.
import { once } from "node:events";
import type { Server as HttpServer } from "node:http";
import type { AddressInfo } from "node:net";
import { createServer } from "pipit";
import { httpHandler } from "pipit/http";
import { importCode } from "../../../../tooling/import-code.ts";
import { codeBlock, replaced } from "../../../../tooling/manual.ts";
import { shopJwt } from "../../../recipes/shop.ts";
import type { Untyped } from "../../../recipes/support.ts";

const libraries = process.env["LIBRARIES"];
const { express, expressSession, jose } = await importCode<Untyped>(
  'import express from "express"; import expressSession from "express-session"; import * as jose from "jose";',
  { libraries, exports: ["express", "expressSession", "jose"] },
);

// These outlive a restart.
const store = new expressSession.MemoryStore();
const keys = await jose.generateKeyPair("ES256");
const secret = "a secret for tests";

/** Mounts a Pipit server that checks its callers into an Express application, and listens. */
export type Mount = (app: Untyped, port: number) => Promise<{ server: Untyped; httpServer: HttpServer }>;

/** The Express recipe with its upgrade listener, and the `identify` that returns an expiry. */
export const withSessions: Mount = async (app, port) => {
  let code = codeBlock("docs/frameworks.md", "import expressSession");
  code = replaced(code, /^const server = [^]*?^\}\);/m, codeBlock("docs/subscriptions.md", "session.get(call)"));
  code = replaced(code, "resave:", "store, resave:");
  code = replaced(replaced(code, "express()", "app"), "(3000)", '(port, "127.0.0.1")');
  const given = { app, port, store, process: { env: { SESSION_SECRET: secret } }, serve };
  code = replaced(code, "const rpc =", "await serve(server, app); const rpc =");
  code += codeBlock("docs/websocket.md", "rpc.upgrade(request");
  return importCode(code, { libraries, given, exports: ["server", "httpServer"] });
};

/** The JWT recipe. The route /account/token issues tokens until the logout. */
export const withJwt: Mount = async (app, port) => {
  const { identify, expected } = await shopJwt(keys.publicKey, libraries);
  const server = createServer({ identify });
  app.get("/account/token", async ({ session }: Untyped, response: Untyped) => {
    if (session.userId === undefined) return response.sendStatus(401);
    const jwt = new jose.SignJWT({
      sub: session.userId,
      roles: ["admin"],
      iss: expected.issuer,
      aud: expected.audience,
    });
    return response.send(await jwt.setProtectedHeader({ alg: "ES256" }).setExpirationTime("1m").sign(keys.privateKey));
  });
  await serve(server, app);
  const rpc = httpHandler(server, { flushHeaders: true });
  return { server, httpServer: app.use("/rpc", rpc.node).listen(port, "127.0.0.1").on("upgrade", rpc.upgrade) };
};

/** Adds the manual's handler to a server. The test emits the prices, with `app.locals.emitter`. */
async function serve(guarded: unknown, app: Untyped): Promise<void> {
  const printed = replaced(codeBlock("docs/subscriptions.md", "channel<number>"), /^const client = [^]*/m, "");
  const code = replaced(replaced(printed, "createServer()", "guarded"), /^setInterval.*/m, "");
  app.locals.emitter = (await importCode<Untyped>(code, { given: { guarded }, exports: ["emitter"] })).emitter;
}

/** One run of a site, from its start to its shutdown. */
export interface Site {
  readonly port: number;
  publish(price: number): void;
  /** How many handlers listen for prices. */
  listeners(): number;
  close(graceMs: number): Promise<void>;
}

/** Starts a site. The page /account/login/USER signs the user in, and runs `script`. */
export async function startSite(mount: Mount, script: string, port = 0): Promise<Site> {
  const app = express().use("/account", expressSession({ store, secret, resave: false, saveUninitialized: false }));
  app.get("/page.js", (_: unknown, response: Untyped) => response.type("js").send(script));
  app.get("/account/login/:user", ({ session, params }: Untyped, response: Untyped) => {
    session.userId = params.user;
    session.save(() => response.send('<!doctype html><script type="module" src="/page.js"></script>'));
  });
  app.post("/account/logout", ({ session }: Untyped, response: Untyped) => session.destroy(() => response.end()));
  const { server, httpServer } = await mount(app, port);
  if (!httpServer.listening) await once(httpServer, "listening");
  return {
    port: (httpServer.address() as AddressInfo).port,
    publish: (price) => app.locals.emitter.emit("price:ACME", price),
    listeners: () => app.locals.emitter.listenerCount("price:ACME"),
    async close(graceMs) {
      await server.close({ graceMs });
      httpServer.close().closeAllConnections();
    },
  };
}
