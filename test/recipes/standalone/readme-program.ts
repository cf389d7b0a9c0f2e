import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { TestContext } from "node:test";
import { build, type Platform } from "esbuild";
import { root } from "../../../tooling/repository.ts";

/** A bundled program in a temporary folder of its own. */
interface Program {
  readonly folder: string;
  readonly file: string;
  /** The packages whose code the program imports, such as `codec`. */
  readonly packages: ReadonlySet<string>;
}

/** Bundles code from a package's README, so that it runs without a loader. `files` are the blocks that it imports. */
export async function bundleProgram(
  t: TestContext,
  code: string,
  { files = {}, platform = "node" }: { readonly files?: Record<string, string>; readonly platform?: Platform } = {},
): Promise<Program> {
  const folder = mkdtempSync(join(tmpdir(), "pipit-readme-"));
  t.after(() => rmSync(folder, { recursive: true, force: true }));
  for (const [name, text] of Object.entries(files)) writeFileSync(join(folder, name), text);
  const file = join(folder, "program.mjs");
  const { metafile } = await build({
    stdin: { contents: code, loader: "ts", resolveDir: folder },
    absWorkingDir: root,
    nodePaths: [join(root, "node_modules")],
    conditions: ["pipit-source"],
    platform,
    target: "es2022",
    format: "esm",
    bundle: true,
    metafile: true,
    outfile: file,
  });
  const packages = Object.keys(metafile.inputs).flatMap((path) => /^packages\/([^/]+)/.exec(path)?.[1] ?? []);
  return { folder, file, packages: new Set(packages) };
}
