import { createRequire } from "node:module";
import { fileURLToPath } from "node:url";
import { build } from "esbuild";

const { Miniflare } = createRequire(import.meta.url)(process.env["MINIFLARE"] ?? "miniflare") as {
  Miniflare: new (options: object) => { unsafeGetDirectURL(): Promise<URL>; dispose(): Promise<void> };
};

/** A Worker that runs in workerd. */
export interface RunningWorker extends AsyncDisposable {
  readonly url: URL;
  /** The size of its bundle, which is not minified. */
  readonly bundleBytes: number;
}

/** Bundles programs/worker.ts with Wrangler's export conditions and `conditions`, and starts it. */
export async function startWorker(conditions: readonly string[] = []): Promise<RunningWorker> {
  const { outputFiles } = await build({
    entryPoints: [fileURLToPath(new URL("programs/worker.ts", import.meta.url))],
    conditions: ["pipit-source", "workerd", "worker", "browser", ...conditions],
    external: ["node:*"],
    format: "esm",
    bundle: true,
    write: false,
  });
  const contents = outputFiles[0]?.text ?? "";
  const miniflare = new Miniflare({
    modules: [{ type: "ESModule", path: "worker.js", contents }],
    // The oldest that the manual allows.
    compatibilityDate: "2025-09-15",
    compatibilityFlags: ["nodejs_compat", "enable_request_signal"],
    name: "edge",
    serviceBindings: { SELF: "edge" },
    bindings: { SITE: "shop" },
    // Otherwise miniflare downloads sample data.
    cf: false,
    host: "127.0.0.1",
    // Without miniflare's proxy, which compresses responses itself.
    unsafeDirectSockets: [{ host: "127.0.0.1" }],
  });
  const url = await miniflare.unsafeGetDirectURL();
  return { url, bundleBytes: Buffer.byteLength(contents), [Symbol.asyncDispose]: () => miniflare.dispose() };
}
