import { createRequire } from "node:module";
import { fileURLToPath } from "node:url";
import { build } from "esbuild";

const { convertV4MiniflareOptions, Miniflare } = createRequire(import.meta.url)(
  process.env["MINIFLARE"] ?? "miniflare",
) as {
  convertV4MiniflareOptions: (options: object) => object;
  Miniflare: new (options: object) => { unsafeGetDirectURL(): Promise<URL>; dispose(): Promise<void> };
};

/** A Worker that runs in workerd. */
export interface RunningWorker extends AsyncDisposable {
  readonly url: URL;
  /** The size of its bundle, which is not minified. */
  readonly bundleBytes: number;
}

/** Starts programs/worker.ts, bundled with `conditions`. */
export function startWorker(conditions: readonly string[] = []): Promise<RunningWorker> {
  return startWorkers(
    [{ name: "worker", serviceBindings: { SELF: "worker" }, bindings: { SITE: "shop" } }],
    conditions,
  );
}

/** A Worker's part of miniflare's options. */
export interface WorkerOptions {
  /** Also the name of its file in programs/. */
  readonly name: string;
  /** TypeScript that takes the place of that file. */
  readonly source?: string;
  readonly durableObjects?: Readonly<Record<string, { className: string; useSQLite: boolean }>>;
  readonly serviceBindings?: Readonly<Record<string, string>>;
  readonly bindings?: Readonly<Record<string, string>>;
}

/**
 * Starts Workers in one workerd, and returns the first. The others can be reached only over service bindings.
 *
 * @param storage a folder in which Durable Objects outlast this workerd
 */
export async function startWorkers(
  workers: readonly WorkerOptions[],
  conditions: readonly string[] = [],
  storage?: string,
): Promise<RunningWorker> {
  const bundles = await Promise.all(workers.map((worker) => bundle(worker, conditions)));
  const options = convertV4MiniflareOptions({
    workers: workers.map((worker, i) => ({
      ...worker,
      modules: [{ type: "ESModule", path: `${worker.name}.js`, contents: bundles[i] }],
      // The oldest that the manual allows.
      compatibilityDate: "2025-09-15",
      compatibilityFlags: ["nodejs_compat", "enable_request_signal"],
      // Without miniflare's proxy, which compresses responses itself.
      unsafeDirectSockets: i === 0 ? [{ host: "127.0.0.1" }] : [],
    })),
    resourcePersistencePath: storage,
    // Otherwise miniflare downloads sample data.
    cf: false,
    host: "127.0.0.1",
  });
  const miniflare = new Miniflare(options);
  const url = await miniflare.unsafeGetDirectURL();
  return { url, bundleBytes: Buffer.byteLength(bundles[0] ?? ""), [Symbol.asyncDispose]: () => miniflare.dispose() };
}

/** Bundles a program with Wrangler's export conditions and `conditions`. */
async function bundle({ name, source }: WorkerOptions, conditions: readonly string[]): Promise<string> {
  const { outputFiles } = await build({
    ...(source === undefined
      ? { entryPoints: [fileURLToPath(new URL(`programs/${name}.ts`, import.meta.url))] }
      : { stdin: { contents: source, loader: "ts", resolveDir: import.meta.dirname } }),
    conditions: ["pipit-source", "workerd", "worker", "browser", ...conditions],
    external: ["node:*", "cloudflare:*"],
    format: "esm",
    bundle: true,
    write: false,
  });
  return outputFiles[0]?.text ?? "";
}
