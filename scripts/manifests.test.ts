import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { workspaces, publicPackages, root } from "./support/repository.ts";

interface Manifest {
  readonly keywords?: readonly string[];
  readonly repository?: unknown;
  readonly exports: Readonly<Record<string, string | Readonly<Record<string, string>>>>;
  readonly bundleDependencies: readonly string[];
}

test("the root, which people install from git, bundles every sibling of pipit and has its entry points", () => {
  const whole = manifestOf(".");
  const siblings = publicPackages().map(({ name }) => name);
  assert.deepEqual(
    whole.bundleDependencies,
    siblings.filter((name) => name !== "pipit"),
  );
  const inPackage = JSON.stringify(manifestOf("packages/pipit").exports).replaceAll(
    /"\.\/(src|dist)\//g,
    '"./packages/pipit/$1/',
  );
  assert.deepEqual(whole.exports, JSON.parse(inPackage));
});

test("every package has keywords, and none names a repository before there is a public address", () => {
  for (const folder of [".", ...workspaces()]) {
    const { keywords = [], repository } = manifestOf(folder);
    assert.ok(keywords.length > 0, folder);
    assert.equal(repository, undefined, folder);
  }
});

function manifestOf(folder: string): Manifest {
  return JSON.parse(readFileSync(join(root, folder, "package.json"), "utf8")) as Manifest;
}
