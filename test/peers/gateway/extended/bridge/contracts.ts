import assert from "node:assert/strict";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { basename, join } from "node:path";
import { importCode } from "../../../../../tooling/import-code.ts";
import { root } from "../../../../../tooling/repository.ts";
import { run } from "../../../../../tooling/run.ts";
import type { Untyped } from "../../../../recipes/support.ts";

/**
 * Runs `pipit generate` on another version of a peer's `.proto`, `.thrift` or `.java` file, and imports the module.
 *
 * @param file relative to the repository's root
 * @param edit makes the file differ from the running peer
 * @param interfaces for Java, the interfaces to generate
 */
export async function generateEdited(
  file: string,
  edit: (source: string) => string,
  interfaces: readonly string[] = [],
): Promise<Untyped> {
  const folder = mkdtempSync(join(tmpdir(), "pipit-bridge-"));
  try {
    const source = join(folder, basename(file));
    writeFileSync(source, edit(readFileSync(join(root, file), "utf8")));
    const input = file.endsWith(".java") ? await compile(source, join(folder, "classes")) : source;
    const out = join(folder, "contract.gen.ts");
    const cli = ["--conditions=pipit-source", "--import", "tsx", join(root, "packages/cli/src/bin.ts")];
    await runOrFail(process.execPath, [...cli, "generate", input, ...interfaces, "--out", out]);
    return await importCode(readFileSync(out, "utf8"));
  } finally {
    rmSync(folder, { recursive: true });
  }
}

/** Compiles a Java file and the provider's classes that it uses, and returns `to`. */
async function compile(source: string, to: string): Promise<string> {
  await runOrFail("javac", ["-parameters", "-d", to, "-sourcepath", join(root, "packages/dubbo/peers/java"), source]);
  return to;
}

async function runOrFail(command: string, args: readonly string[]): Promise<void> {
  const { ok, output } = await run(command, args, { cwd: root });
  assert.ok(ok, output);
}
