import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { derivedFiles } from "../../scripts/support/entry-points.ts";
import { readManifest } from "../../scripts/support/manifest.ts";
import { publicPackages, root, workspaces } from "../../tooling/repository.ts";

test("the manifests and the subpaths of pipit are up to date (npm run format)", () => {
  for (const [path, text] of derivedFiles()) assert.equal(readFileSync(join(root, path), "utf8"), text, path);
});

test("no two packages are packed under the same file name", () => {
  const manifests = [".", ...publicPackages().map(({ folder }) => folder)].map((at) => readManifest(join(root, at)));
  const names = manifests.map(({ name, version }) => `${name}-${version}`);
  assert.deepEqual(names, [...new Set(names)]);
});

test("all packages have the root's version (npm run release:version)", () => {
  const { version } = readManifest(root);
  for (const folder of workspaces())
    assert.equal(readManifest(join(root, folder)).version.split("+")[0], version, folder);
});
