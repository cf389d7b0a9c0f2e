// The manual's subscription in real Chromium, with two users. It waits for the printed expiry of one minute.
import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { fileURLToPath } from "node:url";
import { build } from "esbuild";
import { eventually } from "../../../../tooling/until.ts";
import { openTab, type Tab } from "../../../integration/browser/tab.ts";
import { startSite, withJwt, withSessions } from "./sites.ts";

const polling = { timeoutMs: 150_000, intervalMs: 250 };

/** The page keeps its last token after a logout, so only the server can end the subscription. */
const bearerHeaders = `async () => {
  const response = await fetch("/account/token").catch((cause) => {
    throw new RpcError("unavailable", "Cannot renew the token", { cause });
  });
  if (response.ok) sessionStorage.token = await response.text();
  return { authorization: "Bearer " + sessionStorage.token };
}`;

const logins = {
  "Express sessions": { mount: withSessions, headers: "() => ({})" },
  "a JWT": { mount: withJwt, headers: bearerHeaders },
};

/** A page that subscribes twice: with the fetch client, and over a WebSocket. Its global `seen` has a record of each. */
async function pageScript(headers: string): Promise<string> {
  const contents = `
    import { createClient, resumeStream, RpcError, serverStream, service } from "pipit";
    import { createFetchClient, webSocket } from "pipit/http/client";
    import * as z from "zod";
    const Prices = service("example.Prices", { watch: serverStream(z.string(), z.number(), { subscription: true }) });
    const headers = ${headers};
    const clients = [
      createFetchClient(Prices, { url: "/rpc", headers }),
      createClient({ target: "/rpc", transport: webSocket(), credentials: { metadata: headers } }).service(Prices),
    ];
    globalThis.seen = clients.map(({ watch }) => {
      const record = { restarts: "" };
      const onRestart = ({ message }) => (record.restarts += message);
      async function read() {
        for await (record.price of resumeStream(watch, () => "ACME", { onRestart }));
      }
      read().catch(({ code }) => (record.end = code));
      return record;
    });`;
  const { outputFiles } = await build({
    stdin: { contents, resolveDir: fileURLToPath(new URL(".", import.meta.url)) },
    conditions: ["pipit-source"],
    bundle: true,
    format: "esm",
    write: false,
  });
  return outputFiles[0]?.text ?? "";
}

/** Waits until an expression of a record's fields has the value, for both subscriptions of a page. */
function sees(tab: Tab, expression: string, value: unknown): Promise<void> {
  const read = () => tab.evaluate(`seen.map(({ price, restarts, end }) => ${expression})`).catch(() => undefined);
  return eventually(async () => assert.deepEqual(await read(), [value, value]), polling);
}

describe("a page's subscription", { concurrency: true }, () => {
  for (const [name, { mount, headers }] of Object.entries(logins)) {
    test(`survives a restart, and ends after a logout, with ${name}`, { timeout: 600_000 }, async (t) => {
      const script = await pageScript(headers);
      let site = await startSite(mount, script);
      t.after(() => site.close(0));
      let price = 1;
      const ticker = setInterval(() => site.publish(price), 200);
      t.after(() => clearInterval(ticker));
      const logIn = (user: string) => openTab(t, `http://127.0.0.1:${site.port}/account/login/${user}`);
      const [ada, bob] = await Promise.all([logIn("ada"), logIn("bob")]);
      for (const tab of [ada, bob]) await sees(tab, "price", 1);

      // On a slow machine, a token may just have expired. A subscription that is restarting would miss the shutdown.
      await eventually(() => assert.equal(site.listeners(), 4), polling);
      await site.close(3_600_000);
      assert.equal(site.listeners(), 0);
      site = await startSite(mount, script, site.port);
      price = 2;
      for (const tab of [ada, bob]) await sees(tab, "[price, /shutting down/.test(restarts)]", [2, true]);

      await ada.evaluate('fetch("/account/logout", { method: "POST" })');
      await sees(ada, "end", "unauthenticated");
      await sees(bob, "/authenticated again/.test(restarts)", true);
      price = 3;
      await sees(bob, "price", 3);
      await sees(ada, "price", 2);
      await eventually(() => assert.equal(site.listeners(), 2), polling);
    });
  }
});
