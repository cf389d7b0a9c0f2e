import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import { run } from "../../../tooling/run.ts";
import type { Format } from "../fixtures.ts";
import type { Releases } from "../releases.ts";
import { type Release, sourceOf } from "../sources.ts";

/** They import each other. */
export const idlFiles = ["tree.proto", "tree.thrift", "kinds.proto", "kinds-proto2.proto", "kinds-2023.proto"];

/** Runs `pipit generate` of a release in the folder of `input`. */
export async function generate(releases: Releases, release: Release, input: string, out: string): Promise<void> {
  const args = [releases.command(release), "generate", basename(input), "--out", out];
  const { ok, output } = await run("node", args, { cwd: dirname(input) });
  assert.ok(ok, output);
}

/** The module of a jar. Each release has it committed, and a test that it is what the generator writes. */
export function jarModuleOf(release: Release): string {
  return readFileSync(join(sourceOf(release), "packages/dubbo/peers/shop.gen.ts"), "utf8");
}

/** Each IDL file and its module, such as `tree.proto` and `tree.proto.gen.ts`, and `shop.jar.gen.ts`. */
export const generatedModules: Format<Record<string, string>> = {
  name: "generated-modules",
  since: "1.0",
  async write(releases, release) {
    const files: Record<string, string> = { "shop.jar.gen.ts": jarModuleOf(release) };
    for (const name of idlFiles) {
      const input = join(sourceOf(release), "packages/cli/test", name);
      const out = join(releases.folder(release), `${name}.gen.ts`);
      await generate(releases, release, input, out);
      for (const file of [input, out]) files[basename(file)] = readFileSync(file, "utf8");
    }
    return files;
  },
};
