// The manual's "live" indicator in real Chromium, through links, a lost network and restarts of the server.
import assert from "node:assert/strict";
import { EventEmitter, once } from "node:events";
import { createServer as createHttpServer } from "node:http";
import { type AddressInfo, connect, createServer as createTcpServer, type Socket } from "node:net";
import { describe, test, type TestContext } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { fileURLToPath } from "node:url";
import { build } from "esbuild";
import { noBrowser } from "@pipit/nodes/browser";
import { createServer, serverStream, service, struct, u32 } from "pipit";
import { createLocals, httpHandler } from "pipit/http";
import { codeBlock } from "../../../tooling/manual.ts";
import { eventually } from "../../../tooling/until.ts";
import { openTab, type Tab } from "./tab.ts";
import { mountable } from "../../../packages/conformance/test/support/mountable.ts";

/** The limit is below the minute after which Chromium itself closes the streams of a left page. */
const polling = { timeoutMs: 45_000, intervalMs: 100, now: () => performance.now() };

const Shop = service("test.Shop", {
  watch: serverStream(struct({ after: u32 }), struct({ id: u32 }), { subscription: true }),
});

const clients = {
  "the fetch client": 'createFetchClient(Shop, { url: "/rpc" })',
  "a WebSocket": 'createClient({ target: "/rpc", transport: webSocket() }).service(Shop)',
};

/** What a page records in its global `seen`. */
interface Seen {
  readonly path: string;
  /** The states of the indicator, without repetitions. */
  readonly states: string[];
  readonly ids: number[];
  /** Whether the page came from the back/forward cache. */
  readonly isRestored: boolean;
}

async function pageScript(client: string): Promise<string> {
  const contents = `
    import { createClient, resumeStream, serverStream, service, struct, u32 } from "pipit";
    import { createFetchClient, webSocket } from "pipit/http/client";
    const Shop = service("test.Shop", { watch: serverStream(struct({ after: u32 }), struct({ id: u32 })) });
    const shop = ${client};
    const { signal } = new AbortController();
    globalThis.seen = { path: location.pathname, states: [], ids: [], isRestored: false };
    addEventListener("pageshow", ({ persisted }) => (seen.isRestored = persisted));
    const show = (state) => seen.states.at(-1) !== state && seen.states.push(state);
    const render = ({ id }) => seen.ids.push(id);
    ${codeBlock("docs/subscriptions.md", 'show("live")')}`;
  const { outputFiles } = await build({
    stdin: { contents, loader: "ts", resolveDir: fileURLToPath(new URL(".", import.meta.url)) },
    conditions: ["pipit-source"],
    bundle: true,
    minify: true,
    format: "esm",
    write: false,
  });
  return outputFiles[0]?.text ?? "";
}

/** A table of orders, which outlives the servers. */
class Orders extends EventEmitter {
  readonly ids: number[] = [];

  add(): void {
    this.ids.push(this.ids.length + 1);
    this.emit("added");
  }
}

/** Serves the pages /0, /1 and so on over HTTP/1.1. Each page subscribes, and links to the next. */
async function startSite(t: TestContext, script: string, orders: Orders, port = 0) {
  const server = createServer(mountable()).handle(Shop, {
    async *watch({ after }, { signal, sendMetadata }) {
      sendMetadata({ subscribed: "yes" });
      for (;;) {
        while (after < orders.ids.length) yield { id: ++after };
        await once(orders, "added", { signal });
      }
    },
  });
  const rpc = httpHandler(server, { flushHeaders: true, locals: createLocals(() => true) });
  const site = createHttpServer((request, response) => {
    const { url = "" } = request;
    if (url.startsWith("/rpc/")) return rpc.node(request, response);
    if (url === "/page.js") return void response.setHeader("content-type", "text/javascript").end(script);
    const head = '<!doctype html><link rel="icon" href="data:,"><script type="module" src="/page.js"></script>';
    response.setHeader("content-type", "text/html").end(`${head}<a href="/${Number(url.slice(1)) + 1}">Next</a>`);
  });
  const sockets: Socket[] = [];
  site.on("connection", (socket) => sockets.push(socket)).on("upgrade", rpc.upgrade);
  await once(site.listen(port, "127.0.0.1"), "listening");

  async function crash(): Promise<void> {
    site.close();
    for (const socket of sockets) socket.destroy();
    await server.close({ graceMs: 0 });
  }
  t.after(crash);
  return {
    port: (site.address() as AddressInfo).port,
    openStreams: () => server.stats().inFlight,
    crash,
    async shutDown(): Promise<void> {
      await server.close();
      await crash();
    },
  };
}

/** Relays connections to a port, as the network between the browser and the site. */
async function startNetwork(t: TestContext, port: number) {
  const links: { browser: Socket; site: Socket }[] = [];
  let isCut = false;
  const relay = createTcpServer((browser) => {
    const site = connect(port, "127.0.0.1");
    links.push({ browser, site });
    forward(browser, site);
    forward(site, browser);
  });
  function forward(from: Socket, to: Socket): void {
    from.on("error", () => from.destroy());
    from.on("data", (data) => isCut || to.write(data));
    from.on("close", () => isCut || to.end());
  }
  function reset(): void {
    for (const { browser, site } of links.splice(0)) {
      browser.destroy();
      site.destroy();
    }
  }
  await once(relay.listen(0, "127.0.0.1"), "listening");
  t.after(() => {
    relay.close();
    reset();
  });
  return {
    port: (relay.address() as AddressInfo).port,
    /** Drops all bytes, and notifies neither end. */
    cut(): void {
      isCut = true;
    },
    /** The old connections do not survive, as after a change of the browser's address. */
    restore(): void {
      reset();
      isCut = false;
    },
  };
}

/** Resolves with `undefined` during a navigation. */
function seenIn(tab: Tab): Promise<Seen | undefined> {
  return tab.evaluate("seen").catch(() => undefined) as Promise<Seen | undefined>;
}

describe("a page's subscription", { concurrency: true, skip: noBrowser }, () => {
  for (const [name, client] of Object.entries(clients)) {
    test(`misses no item and shows its true state, with ${name}`, { timeout: 600_000 }, async (t) => {
      const script = await pageScript(client);
      const orders = new Orders();
      let site = await startSite(t, script, orders);
      const network = await startNetwork(t, site.port);
      const tab = await openTab(t, `http://127.0.0.1:${network.port}/0`);
      const states = async (): Promise<string[] | undefined> => (await seenIn(tab))?.states;

      /** Asserts that the page says "live", has every order once, gets a new one, and has the server's only stream. */
      async function assertLive(path: string): Promise<void> {
        async function read(): Promise<unknown[]> {
          const seen = await seenIn(tab);
          return [seen?.path, seen?.states.at(-1), seen?.ids, site.openStreams()];
        }
        await eventually(async () => assert.deepEqual(await read(), [path, "live", orders.ids, 1]), polling);
        orders.add();
        await eventually(async () => assert.deepEqual(await read(), [path, "live", orders.ids, 1]), polling);
      }

      await t.test("before the first item", () => assertLive("/0"));

      await t.test("after each of ten links", async () => {
        for (let page = 1; page <= 10; page++) {
          await tab.evaluate('document.querySelector("a").click()');
          await assertLive(`/${page}`);
          assert.deepEqual(await states(), ["connecting", "live"]);
        }
      });

      await t.test("on the way back", async () => {
        let restored = 0;
        for (let page = 9; page >= 0; page--) {
          await tab.evaluate("history.back()");
          await assertLive(`/${page}`);
          // Chromium caches only the last few pages, and loads the others again.
          const isRestored = (await seenIn(tab))?.isRestored === true;
          if (isRestored) restored++;
          assert.deepEqual(await states(), ["connecting", "live", ...(isRestored ? ["reconnecting", "live"] : [])]);
        }
        t.diagnostic(`${name}: ${restored} of 10 pages came from the back/forward cache`);
        // Some versions of Chromium cache no page that has a WebSocket.
        if (name === "the fetch client") assert.ok(restored > 0, "No page came from the back/forward cache");
      });

      /** Asserts that the indicator says "reconnecting" throughout an outage, and "live" after it. */
      async function assertOutage(begin: () => Promise<void>, durationMs: number, end: () => Promise<void>) {
        const before = await seenIn(tab);
        assert.ok(before !== undefined);
        await begin();
        orders.add();
        await sleep(durationMs);
        await eventually(
          async () => assert.deepEqual(await seenIn(tab), { ...before, states: [...before.states, "reconnecting"] }),
          polling,
        );
        await end();
        const endedAtMs = performance.now();
        await eventually(
          async () => assert.deepEqual(await states(), [...before.states, "reconnecting", "live"]),
          polling,
        );
        t.diagnostic(
          `${name}: live ${Math.round(performance.now() - endedAtMs)} ms after an outage of ${durationMs} ms`,
        );
        await assertLive("/0");
      }

      async function restart(): Promise<void> {
        site = await startSite(t, script, orders, site.port);
      }

      async function goOffline(): Promise<void> {
        network.cut();
        await tab.setOffline(true);
      }

      async function goOnline(): Promise<void> {
        network.restore();
        await tab.setOffline(false);
      }

      await t.test("after a minute offline", () => assertOutage(goOffline, 60_000, goOnline));
      await t.test("after a graceful restart", () => assertOutage(() => site.shutDown(), 3000, restart));
      await t.test("after a crash", () => assertOutage(() => site.crash(), 3000, restart));
    });
  }
});
