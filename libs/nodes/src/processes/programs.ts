import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { build, type Plugin } from "esbuild";

/** Options of {@link buildPrograms}. */
export interface ProgramsOptions {
  /** Folder of the sources: the program `NAME` is `NAME/main.ts` there. */
  readonly sources: string;
  readonly names: readonly string[];
  /** Where to write them. */
  readonly folder: string;
}

/**
 * Compiles the programs of all processes once. A dozen processes that each compile their sources need ten times the CPU time, and
 * the page is up that much later.
 */
export async function buildPrograms({ sources, names, folder }: ProgramsOptions): Promise<void> {
  await build({
    entryPoints: names.map((name) => join(sources, name, "main.ts")),
    outbase: sources,
    outdir: folder,
    outExtension: { ".js": ".mjs" },
    bundle: true,
    splitting: true,
    format: "esm",
    platform: "node",
    target: "node26",
    conditions: ["pipit-source"],
    sourcemap: true,
    logLevel: "error",
    plugins: [sourceUrls],
  });
}

/** The file that {@link buildPrograms} has written for a program. */
export function programFile(folder: string, name: string): string {
  return join(folder, name, "main.mjs");
}

/** Lets `import.meta.url` stay the address of the source, so that files and packages are found from there. */
const sourceUrls: Plugin = {
  name: "source-urls",
  setup({ onLoad }) {
    onLoad({ filter: /\.ts$/ }, async ({ path }) => {
      const text = await readFile(path, "utf8");
      return { loader: "ts", contents: text.replaceAll("import.meta.url", JSON.stringify(pathToFileURL(path).href)) };
    });
  },
};
