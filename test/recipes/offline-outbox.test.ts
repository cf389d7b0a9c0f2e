// Runs in its own process: it replaces `fetch` and `Date.now`.
// The outbox of docs/system-designs.md.
import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { createServer, databaseReplyStore, RpcError, service, string, u32, unary } from "pipit";
import { httpHandler } from "pipit/http";
import { createFetchClient } from "pipit/http/client";
import { importCode } from "../../tooling/import-code.ts";
import { codeBlock, replaced } from "../../tooling/manual.ts";
import { memoryDatabase } from "../../packages/conformance/test/support/memory-database.ts";
import type { Untyped } from "./support.ts";

const Notes = service("example.Notes", { add: unary(string, u32, { idempotency: "once", errors: { empty: string } }) });
const code = replaced(codeBlock("docs/system-designs.md", "// outbox.ts"), /import .*contract.ts";/, "");
const dayMs = 86_400_000;

type Network = (deliver: () => Promise<Response>) => Promise<Response>;
const online: Network = (deliver) => deliver();
const losesReply: Network = (deliver) => deliver().then(() => Promise.reject(new TypeError("fetch failed")));

/** A device's storage and a database, which outlast the page and the server. */
function createApp(t: TestContext) {
  const rows: string[] = [];
  const database = memoryDatabase();
  const localStorage: Record<string, string> = Object.create({
    getItem: (key: string) => localStorage[key] ?? null,
    setItem: (key: string, value: string) => (localStorage[key] = value),
    removeItem: (key: string) => Reflect.deleteProperty(localStorage, key),
  });
  localStorage["theme"] = "dark";
  const fetch = t.mock.method(globalThis, "fetch");

  async function restart(network: Network) {
    const server = createServer({
      identify: ({ metadata }) => metadata.text("authorization"),
      replyStore: databaseReplyStore({ ...database, ttlMs: 60 * dayMs }),
    }).handle(Notes, {
      add(note, context) {
        if (note === "") throw context.error("empty", "");
        return rows.push(`${context.user}: ${note}`);
      },
    });
    t.after(() => server.close({ graceMs: 0 }));
    const rpc = httpHandler(server);
    fetch.mock.mockImplementation((url: Untyped, init?: RequestInit) =>
      network(() => rpc.fetch(new Request(new URL(url, "http://localhost"), init))),
    );
    const { save, sync } = await importCode<Untyped>(code, { given: { Notes, localStorage } });
    return {
      save,
      sync: async (user: string, token = user, signal?: AbortSignal): Promise<string[]> =>
        (await sync(user, token, signal)).map(({ state }: Untyped) => state),
    };
  }
  return { rows, restart, keys: () => Object.keys(localStorage) };
}

test("a write whose reply was lost is saved once, after a restart, another user's session and two syncs at once", async (t) => {
  const app = createApp(t);
  let page = await app.restart(losesReply);
  page.save("ada", "tea");
  assert.deepEqual(await page.sync("ada"), ["pending"]);
  page = await app.restart(online);
  page.save("bob", "jam");
  assert.deepEqual(await page.sync("bob"), []);
  assert.deepEqual(await Promise.all([page.sync("ada"), page.sync("ada")]), [[], []]);
  assert.deepEqual(app.rows, ["ada: tea", "bob: jam"]);
  assert.deepEqual(app.keys(), ["theme"]);
});

test("a cancelled sync keeps its records", async (t) => {
  const app = createApp(t);
  const controller = new AbortController();
  const page = await app.restart(async (deliver) => {
    await deliver();
    controller.abort();
    throw controller.signal.reason;
  });
  for (const note of ["tea", "jam"]) page.save("ada", note);
  assert.deepEqual(await page.sync("ada", "ada", controller.signal), ["pending", "pending"]);
  assert.deepEqual(await (await app.restart(online)).sync("ada"), []);
  assert.deepEqual(app.rows, ["ada: tea", "ada: jam"]);
});

test("a declared error is final, but a captive portal's page and an invalid token are not", async (t) => {
  const app = createApp(t);
  let status = 0;
  let page = await app.restart(
    async () => new Response("<h1>Log in</h1>", { status, headers: { "content-type": "text/html" } }),
  );
  for (const note of ["", "tea"]) page.save("ada", note);
  for (status of [200, 400, 403, 404, 511]) assert.deepEqual(await page.sync("ada"), ["pending", "pending"]);
  await assert.rejects(createFetchClient(Notes, { url: "/rpc" }).add("tea"), { code: "unknown" });
  page = await app.restart(online);
  assert.deepEqual(await page.sync("ada", ""), ["pending", "pending"]);
  assert.deepEqual(await page.sync("ada"), ["rejected"]);
  assert.deepEqual(app.rows, ["ada: tea"]);
});

test("a record is sent for 30 days, and then only kept", async (t) => {
  const app = createApp(t);
  const page = await app.restart(online);
  let nowMs = Date.now();
  t.mock.method(Date, "now", () => nowMs);
  page.save("ada", "older");
  nowMs += 2 * dayMs;
  page.save("ada", "old");
  nowMs += 29 * dayMs;
  assert.deepEqual(await page.sync("ada"), ["expired"]);
  assert.deepEqual(app.rows, ["ada: old"]);
  assert.equal(app.keys().length, 2);
});

test("a headers function that throws unavailable causes unauthenticated", async () => {
  const headers = () => Promise.reject(new RpcError("unavailable", "Offline"));
  await assert.rejects(createFetchClient(Notes, { url: "/rpc", headers }).add("tea"), { code: "unauthenticated" });
});
