import { once } from "node:events";
import { existsSync } from "node:fs";
import { readFile } from "node:fs/promises";
import { createServer, type Server } from "node:http";
import { extname, join } from "node:path";
import { root } from "../../tooling/repository.ts";
import { run } from "../../tooling/run.ts";

/** The folder of the built documentation site. */
export const siteOutput: string = join(root, "site/dist");

const contentTypes: Readonly<Record<string, string>> = {
  ".html": "text/html; charset=utf-8",
  ".md": "text/markdown; charset=utf-8",
  ".txt": "text/plain; charset=utf-8",
  ".js": "text/javascript",
  ".css": "text/css",
  ".svg": "image/svg+xml",
  ".png": "image/png",
};

/** Builds the site, and installs its tools on first use. Throws if either step fails. */
export async function buildSite(): Promise<void> {
  if (!existsSync(join(root, "site/node_modules"))) await runOrThrow("npm", ["ci"]);
  await runOrThrow("node", ["--import", "tsx", "build.ts"]);
}

/** The file that serves a URL's path. */
export function siteFile(pathname: string): string {
  return join(siteOutput, pathname, pathname.endsWith("/") ? "index.html" : "");
}

/** Serves the built site on the loopback address. */
export async function serveSite(port: number): Promise<Server> {
  const notFoundPage = await readFile(siteFile("/404.html"));
  const server = createServer(({ url = "/" }, response) => {
    // Parsing the URL removes `..` segments.
    const file = siteFile(URL.canParse(url, "http://site") ? new URL(url, "http://site").pathname : "/");
    const headers = { "content-type": contentTypes[extname(file)] ?? "application/octet-stream" };
    readFile(file).then(
      (body) => response.writeHead(200, headers).end(body),
      () => response.writeHead(404, { "content-type": contentTypes[".html"] }).end(notFoundPage),
    );
  });
  await once(server.listen(port, "127.0.0.1"), "listening");
  return server;
}

async function runOrThrow(command: string, args: readonly string[]): Promise<void> {
  const { ok } = await run(command, args, { cwd: "site", show: true });
  if (!ok) throw new Error(`"${command} ${args.join(" ")}" failed in site/`);
}
