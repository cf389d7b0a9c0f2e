/** Compiles the measured programs for Node.js. A TypeScript loader would add to their memory and startup time. */
import { existsSync, mkdirSync, rmSync, symlinkSync } from "node:fs";
import { join } from "node:path";
import { buildSync } from "esbuild";
import { root } from "../../tooling/repository.ts";

/**
 * Returns a function that compiles the `entries` of a folder in bench/ once, and returns the folder of the resulting `.mjs` files.
 * With the path of another built checkout, the programs import its packages.
 */
export function nodePrograms(folder: string, entries: readonly string[]): (checkout?: string) => string {
  const compiled = new Set<string>();
  const outbase = join(root, "bench", folder);
  return (checkout) => {
    const outdir = join(root, "bench/node_modules/.cache", checkout === undefined ? folder : `${folder}-other`);
    if (compiled.has(outdir)) return outdir;
    if (checkout !== undefined) {
      // Otherwise the programs would find this checkout's packages, further up.
      if (!existsSync(join(checkout, "node_modules/pipit/dist")))
        throw new Error(`${checkout} is not a built checkout`);
      rmSync(outdir, { recursive: true, force: true });
      mkdirSync(outdir, { recursive: true });
      symlinkSync(join(checkout, "node_modules"), join(outdir, "node_modules"));
    }
    const entryPoints = entries.map((entry) => join(outbase, entry));
    const output = { format: "esm", splitting: true, outbase, outdir, outExtension: { ".js": ".mjs" } } as const;
    buildSync({ entryPoints, bundle: true, packages: "external", platform: "node", ...output });
    compiled.add(outdir);
    return outdir;
  };
}
