import { symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { build } from "esbuild";
import { codeBlock, replaced } from "../../../../../tooling/manual.ts";
import { root } from "../../../../../tooling/repository.ts";

const programs = join(import.meta.dirname, "programs");

/** Bundles the servers into `folder`, since they start many times. Returns their files. */
export async function buildPrograms(folder: string): Promise<Record<"backend" | "gateway" | "vite", string>> {
  symlinkSync(join(process.env["LIBRARIES"] as string, "node_modules"), join(folder, "node_modules"));
  writeFileSync(join(folder, "store.ts"), codeBlock("docs/reply-stores.md", "// drizzle-store.ts"));
  writeFileSync(join(folder, "backend.ts"), backendSource());
  await build({
    entryPoints: {
      backend: join(folder, "backend.ts"),
      gateway: join(programs, "gateway.ts"),
      vite: join(programs, "vite.ts"),
    },
    outdir: folder,
    outExtension: { ".js": ".mjs" },
    bundle: true,
    format: "esm",
    platform: "node",
    target: "node26",
    conditions: ["pipit-source"],
    nodePaths: [join(root, "node_modules")],
    external: ["pg", "vite"],
    logLevel: "error",
  });
  const file = (name: string): string => join(folder, `${name}.mjs`);
  return { backend: file("backend"), gateway: file("gateway"), vite: file("vite") };
}

/** The manual's subscription, whose user here comes from the gateway, and the manual's lock. */
function backendSource(): string {
  const watch = replaced(
    codeBlock("docs/subscriptions.md", "ordersAfter("),
    "ordersAfter(after, user)",
    'ordersAfter(after, context.metadata.text("x-user"))',
  );
  const lock = /^SELECT pg_advisory.*/m.exec(codeBlock("docs/subscriptions.md", "pg_advisory_xact_lock"))?.[0];
  return `
    import { setTimeout } from "node:timers/promises";
    import { sql } from "drizzle-orm";
    import { RpcError } from "pipit";
    import { runBackend } from ${JSON.stringify(join(programs, "backend.ts"))};
    import { db, store } from "./store.ts";

    // The subscription logs the database's crash.
    const console = { error() {} };

    async function ordersAfter(after, user) {
      const page = sql\`SELECT * FROM orders WHERE id > \${after} AND "user" = \${user} ORDER BY id LIMIT 100\`;
      return (await db.execute(page)).rows;
    }

    ${watch}
    await runBackend({ store, watch, lock: ${JSON.stringify(lock)}, sql });`;
}
