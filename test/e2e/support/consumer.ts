// Helpers for checks that install Pipit in an empty project, as its users do.
import assert from "node:assert/strict";
import { cpSync, mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { basename, dirname, join, resolve } from "node:path";
import { test } from "node:test";
import { packPipit } from "../../../scripts/support/packing.ts";
import { publicPackages, root } from "../../../tooling/repository.ts";
import type { RunResult } from "../../../tooling/run.ts";

/** The compiler options of a strict user, with nothing that could hide an error in our declarations. */
export const strictOptions: object = {
  target: "es2022",
  lib: ["es2022", "esnext.disposable"],
  module: "nodenext",
  strict: true,
  skipLibCheck: false,
  noEmit: true,
};

/** The import specifiers of `pipit` and its subpaths. */
export const pipitEntries: readonly string[] = publicPackages().find(({ name }) => name === "pipit")?.entries ?? [];

/** Creates a temporary folder that is deleted when the process exits. */
export function temporaryFolder(): string {
  const folder = mkdtempSync(join(tmpdir(), "pipit-packed-"));
  process.on("exit", () => rmSync(folder, { recursive: true, force: true }));
  return folder;
}

/** Creates a temporary folder that has the tarball in `shop`, as after the README's installation. */
export function folderWithShop(tarball: string): string {
  const folder = temporaryFolder();
  cpSync(tarball, join(folder, "shop", basename(tarball)));
  return folder;
}

/** Makes a script of printed commands, which stops at the first that fails. npm prefers its cache, and audits nothing. */
export function scriptOf(commands: string): string {
  return `set -e; export npm_config_prefer_offline=true npm_config_audit=false npm_config_fund=false\n${commands}`;
}

/** Creates an empty project, which is CommonJS as after `npm init`. Returns its folder. */
export function emptyProject(folder: string): string {
  writeFiles(folder, { "package.json": { name: "consumer", private: true } });
  return folder;
}

/** Writes files by their path in `folder`. Objects are written as JSON. */
export function writeFiles(folder: string, files: Readonly<Record<string, string | object>>): void {
  for (const [name, content] of Object.entries(files)) {
    mkdirSync(dirname(join(folder, name)), { recursive: true });
    writeFileSync(join(folder, name), typeof content === "string" ? content : JSON.stringify(content));
  }
}

/** Links packages of the workspace's `node_modules` into a project, in place of installing them. */
export function linkPackages(project: string, names: readonly string[]): void {
  for (const name of names) {
    mkdirSync(dirname(join(project, "node_modules", name)), { recursive: true });
    symlinkSync(join(root, "node_modules", name), join(project, "node_modules", name), "junction");
  }
}

/** A TypeScript module that imports each entry point. */
export function importsOf(entries: readonly string[]): string {
  return entries
    .map((entry, i) => `import * as e${i} from "${entry}";\nexport const use${i}: object = e${i};\n`)
    .join("");
}

/** The package `pipit` as a tarball: the file that `PIPIT_TARBALL` names, or else a new build. */
export async function packedTarball(): Promise<string> {
  return resolve(process.env["PIPIT_TARBALL"] ?? (await packPipit(temporaryFolder())));
}

/** Reports a step as a test, which fails with the step's output. Returns whether the step has succeeded. */
export async function report(name: string, step: Promise<RunResult> | RunResult): Promise<boolean> {
  await test(name, async () => {
    const { ok, output } = await step;
    assert.ok(ok, output);
  });
  // Later steps build on this one, even if a name pattern has excluded its test.
  return (await step).ok;
}
