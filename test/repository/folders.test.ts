// Folders inside a package are layers: from each, imports lead only down. Lint finds cycles between files; this finds them between folders,
// types included.
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { dirname, join, posix } from "node:path";
import { test } from "node:test";
import { filesUnder, publicPackages, root } from "../../tooling/repository.ts";

for (const { folder } of publicPackages()) {
  test(`imports between the folders of ${folder} run one way`, () => {
    const top = `${folder}/src`;
    const below = new Map<string, Set<string>>();
    for (const path of filesUnder(top)) {
      if (path.endsWith(".test.ts") || path === `${top}/index.ts`) continue;
      const from = dirname(path);
      for (const [, target = ""] of readFileSync(join(root, path), "utf8").matchAll(/ from "(\.[^"]+)"/g)) {
        const to = dirname(posix.join(from, target));
        if (to !== from) below.set(from, (below.get(from) ?? new Set()).add(to));
      }
    }
    for (const start of below.keys())
      assert.ok(!leadsTo(below, start, start), `${start} is imported by what it imports`);
  });
}

function leadsTo(below: ReadonlyMap<string, ReadonlySet<string>>, from: string, goal: string): boolean {
  const seen = new Set([from]);
  for (const folder of seen) {
    for (const next of below.get(folder) ?? []) {
      if (next === goal) return true;
      seen.add(next);
    }
  }
  return false;
}
