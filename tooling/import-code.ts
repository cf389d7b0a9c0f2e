import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { root } from "./repository.ts";

/** Options of {@link importCode}. */
export interface ImportOptions {
  /** The names that the code uses without defining them. They also replace globals, such as `setInterval`. */
  readonly given?: Readonly<Record<string, unknown>>;
  /** Top-level names to export, besides those that the code exports itself. */
  readonly exports?: readonly string[];
  /** A folder whose `node_modules` has the libraries that the code imports, other than Pipit and Zod. */
  readonly libraries?: string | undefined;
}

/** Runs TypeScript from the manual as a new module, and returns its exports. A second call is like a restarted program. */
export async function importCode<Exports>(code: string, options: ImportOptions = {}): Promise<Exports> {
  const { given = {}, exports = [], libraries = tmpdir() } = options;
  const folder = mkdtempSync(join(libraries, "pipit-recipe-"));
  const key = Symbol.for(folder);
  Reflect.set(globalThis, key, given);
  try {
    mkdirSync(join(folder, "node_modules"));
    for (const name of ["pipit", "zod"]) {
      symlinkSync(join(root, "node_modules", name), join(folder, "node_modules", name), "junction");
    }
    const file = join(folder, "recipe.mts");
    const prelude = `const { ${Object.keys(given).join(", ")} } = globalThis[Symbol.for(${JSON.stringify(folder)})];`;
    writeFileSync(file, `${prelude} ${code}\nexport { ${exports.join(", ")} };\n`);
    return (await import(pathToFileURL(file).href)) as Exports;
  } finally {
    Reflect.deleteProperty(globalThis, key);
    rmSync(folder, { recursive: true, force: true });
  }
}
