import { symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { build } from "esbuild";
import { codeBlock, replaced } from "../../../../../tooling/manual.ts";
import { root } from "../../../../../tooling/repository.ts";

const programs = join(import.meta.dirname, "programs");

/** Bundles the servers into `folder`, since they start many times. Returns their files. */
export async function buildPrograms(folder: string): Promise<Record<"backend" | "gateway" | "vite", string>> {
  symlinkSync(join(process.env["LIBRARIES"] as string, "node_modules"), join(folder, "node_modules"));
  writeFileSync(join(folder, "store.ts"), codeBlock("docs/orms.md", "// drizzle-store.ts"));
  writeFileSync(join(folder, "feed.ts"), feedSource());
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

/** A backend with the manual's store and subscription. */
function backendSource(): string {
  return `
    import { sql } from "drizzle-orm";
    import { runBackend } from ${JSON.stringify(join(programs, "backend.ts"))};
    import * as feed from "./feed.ts";
    import { store } from "./store.ts";

    await runBackend({ store, feed, sql });`;
}

/** The manual's subscription. It does not log, since the test crashes the database on purpose. */
function feedSource(): string {
  const printed = codeBlock("docs/subscriptions.md", "// feed.ts");
  return `const console = { error() {} };\n${replaced(printed, "SELECT *", 'SELECT id, user_id AS \\"user\\", item')}`;
}
