import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { build } from "esbuild";

/** A program in one file, so that a process of it starts in tens of milliseconds. Deleted at the end. */
export interface BundledProgram extends AsyncDisposable {
  readonly path: string;
}

/** Bundles a program that tests start, from sources. */
export async function bundled(program: URL): Promise<BundledProgram> {
  const folder = await mkdtemp(join(tmpdir(), "pipit-program-"));
  const path = join(folder, "program.mjs");
  await build({
    entryPoints: [fileURLToPath(program)],
    outfile: path,
    bundle: true,
    platform: "node",
    format: "esm",
    conditions: ["pipit-source"],
    logLevel: "silent",
  });
  return { path, [Symbol.asyncDispose]: () => rm(folder, { recursive: true, force: true }) };
}
