import { once } from "node:events";
import { createServer as createHttpServer } from "node:http";
import type { AddressInfo } from "node:net";
import type { Duplex } from "node:stream";
import { after } from "node:test";
import { fileURLToPath } from "node:url";
import { build } from "esbuild";
import { createLocals, httpHandler } from "pipit/http";
import { labServer } from "./lab-server.ts";

/** Bundles the script of a page from sources. */
export async function pageScript(entry: URL): Promise<string> {
  const { outputFiles } = await build({
    entryPoints: [fileURLToPath(entry)],
    conditions: ["pipit-source"],
    bundle: true,
    minify: true,
    target: "es2022",
    write: false,
  });
  return outputFiles[0]?.text ?? "";
}

/** Starts a web server with a page, and with a mounted Pipit server that lists no origins. */
export async function startSite(
  script: string,
): Promise<{ origin: string; counters: Map<string, number>; webSockets: Duplex[] }> {
  const { server, counters } = labServer();
  const rpc = httpHandler(server, { locals: createLocals(() => true) });
  const webSockets: Duplex[] = [];
  const site = createHttpServer((request, response) => {
    if (request.url?.startsWith("/rpc/")) return rpc.node(request, response);
    if (request.url === "/page.js")
      return void response.setHeader("content-type", "text/javascript; charset=utf-8").end(script);
    response.writeHead(200, {
      "content-type": "text/html",
      "content-security-policy": "script-src 'self'",
      "set-cookie": "session=secret; HttpOnly; SameSite=Strict",
    });
    response.end('<!doctype html><script src="/page.js"></script><body data-ready>Lab</body>');
  });
  site.on("upgrade", (_, socket) => webSockets.push(socket)).on("upgrade", rpc.upgrade);
  await once(site.listen(0, "127.0.0.1"), "listening");
  after(async () => {
    await server.close({ graceMs: 0 });
    site.close().closeAllConnections();
  });
  return { origin: `http://127.0.0.1:${(site.address() as AddressInfo).port}`, counters, webSockets };
}
