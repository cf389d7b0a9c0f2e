// Vite's development server: it serves the page, and proxies its calls to the gateways.
import { randomInt } from "node:crypto";
import type { IncomingMessage } from "node:http";
import { followParent, notifyParent } from "@pipit/nodes/parent";
import type { Untyped } from "../../../../../recipes/support.ts";

export interface ViteSettings {
  readonly port: number;
  readonly gateways: readonly string[];
  /** The folder of `index.html`. */
  readonly root: string;
  readonly cacheDir: string;
}

followParent();
const { port, gateways, root, cacheDir } = JSON.parse(process.argv[2] as string) as ViteSettings;
// Only `install.ts` installs Vite, so the type checker must not look for it.
const vitePackage: string = "vite";
const vite: Untyped = await import(vitePackage);

const rewrite = (path: string): string => path.replace(/^\/gateway-\d+/, "");
/** A proxy rule has one target. So each gateway gets a path, and each request to `/rpc` takes one of them. */
const proxy = Object.fromEntries(
  gateways.map((address, i) => [`/gateway-${i}/`, { target: `http://${address}`, rewrite }]),
);

/** Chooses at random. With round robin, the first of two users who order in step would always get the same gateway. */
function balance(request: IncomingMessage, _response: unknown, next: () => void): void {
  if (request.url?.startsWith("/rpc/"))
    request.url = request.url.replace("rpc", `gateway-${randomInt(gateways.length)}`);
  next();
}

const server = await vite.createServer({
  configFile: false,
  root,
  cacheDir,
  logLevel: "silent",
  resolve: { conditions: ["pipit-source", ...vite.defaultClientConditions] },
  // Vite bundles an installed package by itself, but not a workspace.
  optimizeDeps: { include: ["pipit", "pipit/http/client"] },
  plugins: [{ name: "balance", configureServer: ({ middlewares }: Untyped) => void middlewares.use(balance) }],
  // With its WebSocket, Vite would reload the pages after its restart.
  server: { host: "127.0.0.1", port, strictPort: true, proxy, ws: false, watch: null },
});
await server.listen();
notifyParent({ type: "ready" });
