import { readdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { build } from "esbuild";
import { entriesIn, packagesIn } from "./packages.ts";

const common = { bundle: true, format: "esm", platform: "node", target: "node26", logLevel: "error" } as const;

/** Builds the packages and the command of a repository into the `node_modules` of the folder `to`. */
export async function buildPackages(repository: string, to: string): Promise<void> {
  const modules = join(to, "node_modules");
  const packages = packagesIn(repository);
  const entries = packages.flatMap(({ name, folder, entries: files }) =>
    files.map(({ file }) => ({ in: join(repository, folder, `${file}.ts`), out: join(name, file) })),
  );
  const command = { in: join(repository, "packages/pipit/src/cli.ts"), out: "pipit/cli" };
  await build({
    ...common,
    entryPoints: [...entries, command],
    splitting: true,
    conditions: ["pipit-source"],
    alias: Object.fromEntries([...entriesIn(repository)].map(([name, file]) => [name, join(repository, `${file}.ts`)])),
    external: ["@opentelemetry/api"],
    outdir: modules,
  });
  for (const { name, entries: files } of packages) {
    const exports = Object.fromEntries(files.map(({ path, file }) => [path, `./${file}.js`]));
    writeFileSync(join(modules, name, "package.json"), JSON.stringify({ name, type: "module", exports }));
  }
  writeFileSync(join(to, "package.json"), '{ "type": "module" }');
}

/** Compiles programs to JavaScript. They import the packages of whichever release's folder they run in. */
export async function buildPrograms(programs: readonly string[], outdir: string, outbase?: string): Promise<void> {
  await build({
    ...common,
    entryPoints: [...programs],
    packages: "external",
    outdir,
    ...(outbase === undefined ? {} : { outbase }),
  });
}

/** The files in the folder `programs`. */
export function programFiles(): readonly string[] {
  const folder = fileURLToPath(new URL("programs/", import.meta.url));
  return readdirSync(folder).map((name) => join(folder, name));
}
