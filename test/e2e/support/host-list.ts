import type { TestContext } from "node:test";
import { checkNuxt, nuxtProbes } from "./host-nuxt.ts";

/** How to build and start a recipe of docs/frameworks.md. */
export interface Host {
  /** The recipe's heading. */
  readonly heading: string;
  readonly packages: readonly string[];
  /** Where the recipe puts the service's files. Default: the project's root. */
  readonly folder?: string;
  /** The files that the framework's project generator would write, by path. */
  readonly scaffold?: Readonly<Record<string, string | object>>;
  readonly build?: string;
  readonly start: string;
  /** Code that defines `hostUser()`, which reads the cookie `user` through the framework's async context. */
  readonly hostUser?: string;
  /** Whether the recipe renders a greeting at `/`. */
  readonly hasPage?: boolean;
  /** Runs further subtests, which need this host's scaffold. */
  readonly check?: (t: TestContext, origin: string) => Promise<void>;
  /** The host's default limit on request bodies, if it is below Pipit's. */
  readonly maxBodyBytes?: number;
}

const sveltePackages = ["@sveltejs/vite-plugin-svelte@7.5.0", "svelte@5.66.0", "vite@8.4.6"];
const svelteKit: Omit<Host, "packages"> = {
  heading: "SvelteKit",
  folder: "src/lib",
  scaffold: {
    "vite.config.js": `
      import adapter from "@sveltejs/adapter-node";
      import { sveltekit } from "@sveltejs/kit/vite";
      export default { plugins: [sveltekit({ adapter: adapter() })] };`,
    "src/app.html": "<!doctype html><html><head>%sveltekit.head%</head><body><div>%sveltekit.body%</div></body></html>",
  },
  build: "vite build",
  start: "node build",
  hostUser: `
    import { getRequestEvent } from "$app/server";
    const hostUser = () => getRequestEvent().cookies.get("user");`,
  hasPage: true,
  maxBodyBytes: 512 * 1024,
};

/** Runs a bundled Worker as `wrangler dev` would, but without downloads, and without a proxy in front of it. */
const startWorker = `
  import { readFileSync } from "node:fs";
  import { convertV4MiniflareOptions, Miniflare } from "miniflare";
  const config = JSON.parse(readFileSync("wrangler.jsonc", "utf8"));
  await new Miniflare(convertV4MiniflareOptions({
    modules: [{ type: "ESModule", path: "worker.js" }],
    compatibilityDate: config.compatibility_date,
    compatibilityFlags: config.compatibility_flags,
    cf: false,
    unsafeDirectSockets: [{ host: process.env.HOST, port: Number(process.env.PORT) }],
  })).ready;`;

/** The hosts, by the name that selects them on the command line. */
export const hosts: Readonly<Record<string, Host>> = {
  express: { heading: "Express", packages: ["express@5.3.0"], start: "node main.ts" },
  fastify: { heading: "Fastify", packages: ["fastify@5.12.13"], start: "node main.ts" },
  hono: { heading: "Hono", packages: ["hono@5.0.10", "@hono/node-server@2.2.0"], start: "node main.ts" },
  nextjs: {
    heading: "Next.js",
    packages: [
      "next@16.5.3",
      "react@19.3.1",
      "react-dom@19.3.1",
      "typescript@7.1.2",
      "@types/node@26.6.13",
      "@types/react@19.3.5",
    ],
    folder: "lib",
    scaffold: {
      "tsconfig.json": {
        compilerOptions: {
          allowImportingTsExtensions: true,
          strict: true,
          module: "esnext",
          moduleResolution: "bundler",
        },
      },
      "app/layout.tsx":
        "export default ({ children }: { children: React.ReactNode }) => <html><body>{children}</body></html>;",
    },
    build: "NEXT_TELEMETRY_DISABLED=1 next build",
    start: "NEXT_TELEMETRY_DISABLED=1 next start --hostname 127.0.0.1",
    hostUser: `
      import { cookies } from "next/headers";
      const hostUser = async () => (await cookies()).get("user")?.value;`,
    hasPage: true,
  },
  // Version 2 reports that a page has left only by cancelling the response. Version 3 also aborts the request's signal.
  sveltekit2: { ...svelteKit, packages: ["@sveltejs/kit@2.70.4", "@sveltejs/adapter-node@5.5.8", ...sveltePackages] },
  sveltekit3: { ...svelteKit, packages: ["@sveltejs/kit@3.7.1", "@sveltejs/adapter-node@6.0.7", ...sveltePackages] },
  nuxt: {
    heading: "Nuxt",
    packages: ["nuxt@4.8.0"],
    folder: "lib",
    scaffold: {
      "nuxt.config.ts":
        'export default { compatibilityDate: "2025-09-15", telemetry: false, devtools: { enabled: false } };',
      ...nuxtProbes,
    },
    build: "nuxt build",
    start: "node .output/server/index.mjs",
    hasPage: true,
    check: checkNuxt,
  },
  workers: {
    heading: "Cloudflare Workers",
    packages: ["miniflare@5.20261225.2"],
    scaffold: { "start.js": startWorker },
    build:
      "esbuild worker.ts --bundle --format=esm --conditions=workerd,worker,browser '--external:node:*' --outfile=worker.js",
    start: "node start.js",
  },
  bun: { heading: "Bun", packages: ["bun@1"], start: "bun main.ts" },
};
