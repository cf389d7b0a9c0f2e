import assert from "node:assert/strict";
import { mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { createRequire } from "node:module";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test, type TestContext } from "node:test";
import { root } from "../../../tooling/repository.ts";
import { namedFilesOf } from "../../../tooling/tutorial.ts";

/** The other libraries are installed outside of the workspaces, so their types are missing. */
// oxlint-disable-next-line typescript/no-explicit-any
export type Untyped = any;

const installed = process.env["MIGRATION"] as string;

/** Loads a library of `install.ts`. */
export const load: (name: string) => Untyped = createRequire(installed);

/** The text of a page of `docs/`. */
export function readGuide(name: string): string {
  return readFileSync(join(root, "docs", name), "utf8");
}

/** Writes the files that a guide shows into a temporary project, and returns its folder. */
export function projectOf(t: TestContext, guide: string): string {
  const folder = mkdtempSync(join(tmpdir(), "pipit-guide-"));
  t.after(() => rmSync(folder, { recursive: true }));
  writeFileSync(join(folder, "package.json"), '{ "type": "module" }');
  for (const [name, text] of namedFilesOf(guide)) writeFileSync(join(folder, name), text);
  const modules = join(folder, "node_modules");
  mkdirSync(modules);
  for (const name of ["@grpc", "@trpc"]) symlinkSync(join(installed, name), join(modules, name));
  for (const name of ["pipit", "tsx", "zod"]) symlinkSync(join(root, "node_modules", name), join(modules, name));
  return folder;
}

/** Defines a test for each row under "Silent differences", by its first cell. Fails if rows and tests differ. */
export function testDifferences(guide: string, tests: Record<string, (t: TestContext) => Promise<void>>): void {
  test("every silent difference in the guide has a test", () => {
    const section = guide.split(/^## /m).find((text) => text.startsWith("Silent differences")) ?? "";
    assert.deepEqual(section.match(/(?<=^\| )(?!case ).+?(?= \|)/gm), Object.keys(tests));
  });
  for (const [row, check] of Object.entries(tests)) test(row, check);
}
