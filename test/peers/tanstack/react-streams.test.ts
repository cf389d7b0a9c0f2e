// The components of docs/react-query.md that read streams, as printed, in Chromium with React's strict mode.
import assert from "node:assert/strict";
import { EventEmitter, once } from "node:events";
import { createServer as createHttpServer } from "node:http";
import type { AddressInfo } from "node:net";
import { join } from "node:path";
import { test, type TestContext } from "node:test";
import { build } from "esbuild";
import { noBrowser } from "@pipit/nodes/browser";
import { createServer } from "pipit";
import { createLocals, httpHandler } from "pipit/http";
import { mountable } from "../../../packages/conformance/test/support/mountable.ts";
import { codeBlock, replaced } from "../../../tooling/manual.ts";
import { eventually } from "../../../tooling/until.ts";
import { openTab } from "../../integration/browser/tab.ts";
import { Store } from "./store.ts";

const polling = { timeoutMs: 60_000, intervalMs: 50, now: () => performance.now() };
const printed = (text: string): string => codeBlock("docs/react-query.md", text);

const setup = replaced(
  printed("export const queries"),
  '{ Shop } from "./contract.ts"',
  '{ Store as Shop } from "./store.ts"',
);
const clients = {
  "the fetch client": setup,
  "a WebSocket": `import { createClient } from "pipit";
    import { webSocket } from "pipit/http/client";
    ${replaced(setup, /createFetchClient\(Shop.*/, 'createClient({ target: "/rpc", transport: webSocket() }).service(Shop);')}`,
};

/** The page's function `show` renders the components with the given names, each in a section. */
async function pageScript(client: string): Promise<string> {
  const contents = `
    import { QueryClient, QueryClientProvider } from "@tanstack/react-query";
    import { StrictMode } from "react";
    import { createRoot } from "react-dom/client";
    ${[client, ...["function Price(", "function Answer(", "function Orders(", "const newestOrders"].map(printed)].join("\n")}
    const Newest = () => useQuery(newestOrders).data?.map(({ id }) => id).join();
    const parts = {
      price: <Price sku="tea" />,
      samePrice: <Price sku="tea" />,
      answer: <Answer question="Why?" />,
      orders: <Orders />,
      newest: <Newest />,
    };
    const [root, cache] = [createRoot(document.querySelector("main")), new QueryClient()];
    globalThis.show = (...names) => root.render(
      <StrictMode>
        <QueryClientProvider client={cache}>
          {names.map((name) => <section key={name}>{parts[name]}</section>)}
        </QueryClientProvider>
      </StrictMode>,
    );`;
  const { outputFiles } = await build({
    stdin: { contents, loader: "tsx", resolveDir: import.meta.dirname },
    nodePaths: [join(process.env["TANSTACK"] as string, "node_modules")],
    conditions: ["pipit-source"],
    // Only React's development build mounts each component twice.
    define: { "process.env.NODE_ENV": '"development"' },
    jsx: "automatic",
    bundle: true,
    format: "esm",
    write: false,
  });
  return outputFiles[0]?.text ?? "";
}

/** The shop's data, which outlives its servers. */
class Database extends EventEmitter {
  cents: number | undefined = 450;
  orders = 1;
  isAnswerComplete = false;

  change(values: Partial<Pick<Database, "cents" | "orders" | "isAnswerComplete">>): void {
    Object.assign(this, values).emit("change");
  }
}

async function startSite(t: TestContext, script: string, data: Database, port = 0) {
  const server = createServer(mountable()).handle(Store, {
    async *watchPrice(_, { signal, error }) {
      for (let sent: number | undefined; data.cents !== undefined;) {
        if (sent === data.cents) await once(data, "change", { signal });
        else yield { cents: (sent = data.cents) };
      }
      throw error("discontinued", { successor: "coffee" });
    },
    async *watchOrders({ after }, { signal }) {
      for (;;) {
        while (after < data.orders) yield { id: ++after };
        await once(data, "change", { signal });
      }
    },
    async *answer(_, { signal }) {
      yield* ["Be", "cause"];
      while (!data.isAnswerComplete) await once(data, "change", { signal });
      yield ".";
    },
  });
  const rpc = httpHandler(server, { locals: createLocals(() => true) });
  const site = createHttpServer((request, response) => {
    if (request.url?.startsWith("/rpc/")) return rpc.node(request, response);
    if (request.url === "/page.js") return void response.setHeader("content-type", "text/javascript").end(script);
    response.setHeader("content-type", "text/html").end('<main></main><script type="module" src="/page.js"></script>');
  });
  await once(site.on("upgrade", rpc.upgrade).listen(port, "127.0.0.1"), "listening");
  async function stop(): Promise<void> {
    site.close();
    await server.close({ graceMs: 0 });
    site.closeAllConnections();
  }
  t.after(stop);
  return { port: (site.address() as AddressInfo).port, openStreams: () => server.stats().inFlight, stop };
}

for (const [name, client] of Object.entries(clients)) {
  test(`the manual's components follow their streams, with ${name}`, {
    skip: noBrowser,
    timeout: 300_000,
  }, async (t) => {
    const script = await pageScript(client);
    const data = new Database();
    let site = await startSite(t, script, data);
    const tab = await openTab(t, `http://127.0.0.1:${site.port}/`);
    await eventually(async () => assert.equal(await tab.evaluate("typeof show"), "function"), polling);
    const show = (...names: string[]): Promise<unknown> => tab.evaluate(`show(...${JSON.stringify(names)})`);
    async function sees(texts: string[], openStreams: number): Promise<void> {
      const sections = '[...document.querySelectorAll("section")].map((section) => section.textContent)';
      await eventually(
        async () => assert.deepEqual([await tab.evaluate(sections), site.openStreams()], [texts, openStreams]),
        polling,
      );
    }

    await t.test("two components share one call", async () => {
      await show("price", "samePrice", "orders", "answer");
      await sees(["450 cents", "450 cents", "Order 1", "Because"], 3);
      data.change({ cents: 460, orders: 2 });
      await sees(["460 cents", "460 cents", "Order 1Order 2", "Because"], 3);
    });

    await t.test("after the server's restart, no item is missing or doubled", async () => {
      await site.stop();
      data.change({ cents: 470, orders: 3, isAnswerComplete: true });
      site = await startSite(t, script, data, site.port);
      await sees(["470 cents", "470 cents", "Order 1Order 2Order 3", "Because."], 2);
    });

    await t.test("a call ends with its last component, and starts with the next", async () => {
      await show("samePrice");
      await sees(["470 cents"], 1);
      data.change({ cents: 480 });
      await sees(["480 cents"], 1);
      await show();
      await sees([], 0);
      data.change({ cents: 490, orders: 4 });
      await show("price", "orders");
      await sees(["490 cents", "Order 1Order 2Order 3Order 4"], 2);
    });

    await t.test("a declared error has its data", async () => {
      await show("price");
      data.change({ cents: undefined });
      await sees(["Try coffee"], 0);
    });

    await t.test("a wrapped helper keeps the newest items", async () => {
      data.change({ orders: 120 });
      await show("newest");
      await sees([Array.from({ length: 100 }, (_, i) => i + 21).join()], 1);
    });
  });
}
