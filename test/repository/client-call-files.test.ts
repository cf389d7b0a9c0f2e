// A reader can understand each file of a client's call from the files that it imports. Lint finds cycles between values; this
// includes types.
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join, posix } from "node:path";
import { test } from "node:test";
import { filesUnder, root } from "../../tooling/repository.ts";

const folder = "packages/client/src/call";

test(`imports between the files of ${folder} run one way, types included`, () => {
  const files = filesUnder(folder);
  assert.ok(files.length > 0, `${folder} has moved`);
  const checked = new Set<string>();
  const visit = (path: string, importers: readonly string[]): void => {
    const trail = [...importers, path];
    assert.ok(!importers.includes(path), `Import cycle: ${trail.slice(trail.indexOf(path)).join(" -> ")}`);
    if (checked.has(path)) return;
    for (const imported of importsOf(path)) if (files.includes(imported)) visit(imported, trail);
    checked.add(path);
  };
  for (const path of files) visit(path, []);
});

function importsOf(path: string): string[] {
  const found = readFileSync(join(root, path), "utf8").matchAll(/(?:from |import[ (])"(\.[^"]+)"/g);
  return Array.from(found, ([, target = ""]) => posix.join(posix.dirname(path), target));
}
