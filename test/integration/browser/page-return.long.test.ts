// The WebSocket client in real Chromium, when the browser suspends its page and lets it run again.
import assert from "node:assert/strict";
import { once } from "node:events";
import { createServer as createHttpServer } from "node:http";
import type { AddressInfo } from "node:net";
import { test, type TestContext } from "node:test";
import { fileURLToPath } from "node:url";
import { build } from "esbuild";
import { noBrowser } from "@pipit/nodes/browser";
import { createServer, service, string, unary } from "pipit";
import { createLocals, httpHandler } from "pipit/http";
import { mountable } from "../../../packages/conformance/test/support/mountable.ts";
import { eventually } from "../../../tooling/until.ts";
import { openTab } from "./tab.ts";

const polling = { timeoutMs: 45_000, intervalMs: 50, now: () => performance.now() };

const Log = service("test.Log", { add: unary(string, string) });

/** The page's listeners are registered before its WebSocket exists. Without retries, a call has only one chance. */
const contents = `
  import { createClient, service, string, unary } from "pipit";
  import { webSocket } from "pipit/http/client";
  const Log = service("test.Log", { add: unary(string, string) });
  const log = createClient({ target: "/rpc", transport: webSocket(), retries: false }).service(Log);
  globalThis.results = [];
  const add = async ({ type }) => results.push(await log.add(type, { timeoutMs: 40_000 }).catch(({ message }) => message));
  addEventListener("pageshow", add);
  document.addEventListener("resume", add);`;

async function openPage(t: TestContext) {
  const { outputFiles } = await build({
    stdin: { contents, resolveDir: fileURLToPath(new URL(".", import.meta.url)) },
    conditions: ["pipit-source"],
    bundle: true,
    write: false,
  });
  const handled: string[] = [];
  const server = createServer(mountable()).handle(Log, { add: (type) => (handled.push(type), type) });
  const rpc = httpHandler(server, { locals: createLocals(() => true) });
  const site = createHttpServer(({ url }, response) => {
    if (url === "/page.js") return void response.setHeader("content-type", "text/javascript").end(outputFiles[0]?.text);
    response.setHeader("content-type", "text/html").end(url === "/" ? '<script src="/page.js"></script>' : "Other");
  });
  await once(site.on("upgrade", rpc.upgrade).listen(0, "127.0.0.1"), "listening");
  t.after(async () => {
    await server.close({ graceMs: 0 });
    site.close().closeAllConnections();
  });
  const tab = await openTab(t, `http://127.0.0.1:${(site.address() as AddressInfo).port}/`);
  const sees = (expression: string, expected: unknown): Promise<unknown> =>
    eventually(async () => assert.deepEqual(await tab.evaluate(expression), expected), polling);
  await sees("results.splice(0)", ["pageshow"]);
  return { tab, handled, sees };
}

const options = { skip: noBrowser, timeout: 300_000 };

test("after the Back button, a page's first calls succeed, and each runs once", options, async (t) => {
  const { tab, handled, sees } = await openPage(t);
  const expected: string[] = [];
  for (let round = 0; round < 3; round++) {
    await tab.evaluate("location.assign('/other')");
    await sees("location.pathname + document.readyState", "/othercomplete");
    await tab.evaluate("history.back()");
    expected.push("resume", "pageshow");
    await sees("results", expected);
  }
  assert.deepEqual(handled, ["pageshow", ...expected]);
});

test("when a frozen tab wakes, its first call succeeds, and runs once", options, async (t) => {
  const { tab, handled, sees } = await openPage(t);
  await tab.setFrozen(true);
  await tab.setFrozen(false);
  await sees("results", ["resume"]);
  assert.deepEqual(handled, ["pageshow", "resume"]);
});
