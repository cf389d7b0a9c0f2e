// The manual's download of an invoice, as printed, in real Chromium.
import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { once } from "node:events";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test, type TestContext } from "node:test";
import { build } from "esbuild";
import { noBrowser, openPage } from "@pipit/nodes/browser";
import type { Context } from "pipit";
import { httpHandler } from "pipit/http";
import { importCode } from "../../tooling/import-code.ts";
import { codeBlock } from "../../tooling/manual.ts";
import { root } from "../../tooling/repository.ts";
import type { Untyped } from "./support.ts";

/** Runs the page's recipe with one of its clients, and returns the file's name and type. */
declare function save(client: "fetch" | "webSocket", id: string): Promise<[string, string]>;

const serverCode = codeBlock("docs/uploads.md", "const Invoices");
const content = randomBytes(1_000_000);
const names: Record<string, string> = {
  plain: "Rechnung März 2027.pdf",
  odd: 'a "b"\r\nc.pdf',
  bare: "invoice",
  foreign: "foreign.pdf",
};

async function pageScript(): Promise<string> {
  const contents = `
    import { createClient, service, unary } from "pipit";
    import { createFetchClient, webSocket } from "pipit/http/client";
    import * as z from "zod";
    ${/^const Invoices[^]*?^\}\);/m.exec(serverCode)?.[0]}
    const clients = {
      fetch: createFetchClient(Invoices, { url: "/rpc" }),
      webSocket: createClient({ target: "ws://" + location.host + "/rpc", transport: webSocket() }).service(Invoices),
    };
    globalThis.save = async (client, id) => {
      const invoices = clients[client];
      ${codeBlock("docs/uploads.md", "link.download")}
      return [pdf.name, pdf.type];
    };`;
  const stdin = { contents, resolveDir: root };
  const { outputFiles } = await build({ stdin, conditions: ["pipit-source"], bundle: true, write: false });
  return outputFiles[0]?.text ?? "";
}

async function startSite(t: TestContext): Promise<string> {
  const folder = mkdtempSync(join(tmpdir(), "pipit-invoices-"));
  const path = join(folder, "invoice");
  writeFileSync(path, content);
  const given = {
    identify: ({ metadata }: Context) => metadata.text("cookie") === "session=ada" && { id: "ada" },
    findInvoice: async (id: string) =>
      id in names ? { path, fileName: names[id], customerId: id === "foreign" ? "bob" : "ada" } : undefined,
  };
  const { server } = await importCode<Untyped>(serverCode, { given, exports: ["server"] });
  const rpc = httpHandler(server, { basePath: "/rpc" });
  const script = await pageScript();
  const site = createServer((request, response) => {
    if (request.url?.startsWith("/rpc/")) return rpc.node(request, response);
    if (request.url === "/page.js") return void response.setHeader("content-type", "text/javascript").end(script);
    response.writeHead(200, { "content-type": "text/html; charset=utf-8", "set-cookie": "session=ada" });
    response.end('<!doctype html><script src="/page.js"></script><body data-ready>Invoices</body>');
  }).on("upgrade", rpc.upgrade);
  await once(site.listen(0, "127.0.0.1"), "listening");
  t.after(async () => {
    await server.close({ graceMs: 0 });
    site.close().closeAllConnections();
    rmSync(folder, { recursive: true });
  });
  return `http://127.0.0.1:${(site.address() as AddressInfo).port}`;
}

test("downloads: a page saves its user's invoice under its name and type", { skip: noBrowser }, async (t) => {
  const { page } = await openPage(t, await startSite(t));
  // Chromium replaces the characters that a file system may refuse, and takes a missing extension from the type.
  const savedNames = { plain: names["plain"], odd: "a _b___c.pdf", bare: "invoice.pdf" };
  for (const client of ["fetch", "webSocket"] as const) {
    const run = (id: string) => page.evaluate(([client, id]) => save(client, id), [client, id] as const);
    for (const [id, savedName] of Object.entries(savedNames)) {
      const [download, file] = await Promise.all([page.waitForEvent("download"), run(id)]);
      assert.deepEqual([file, download.suggestedFilename()], [[names[id], "application/pdf"], savedName]);
      assert.ok(readFileSync(await download.path()).equals(content));
    }
    for (const id of ["foreign", "../invoice"]) await assert.rejects(run(id), /No such invoice/);
  }
});
