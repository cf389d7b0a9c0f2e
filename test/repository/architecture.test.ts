// The architecture page is the rule, and the manifests follow it. imports.test.ts holds the sources to the manifests.
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { publicPackages, root } from "../../tooling/repository.ts";

const read = (path: string): string => readFileSync(join(root, path), "utf8");
const short = (name: string): string => name.replace("@pipit/", "");
const dependenciesOf = new Map(
  publicPackages().map(({ name, dependencies }) => [short(name), dependencies.map(short)]),
);

test("the table of packages has the dependencies of each manifest", () => {
  const rows = read("docs/spec/architecture.md").matchAll(/^\| `([a-z-]+)` \|[^|]+\| ([^|]+) \|$/gm);
  const stated = new Map(Array.from(rows, ([, name, list = ""]) => [name, list.split(", ")]));
  for (const [name, dependencies] of dependenciesOf) {
    // These two join the others, and their rows say so in words.
    if (name === "pipit" || name === "cli") continue;
    assert.deepEqual(
      stated.get(name)?.toSorted(),
      dependencies.length > 0 ? dependencies.toSorted() : ["nothing"],
      name,
    );
  }
});

test("the picture shows each package, and none depends on a layer above its own", () => {
  const [, ...frames] = read("docs/images/packages.svg").split('class="frame"');
  const layers = frames.map((frame) =>
    Array.from(frame.matchAll(/class="accent".*>([a-z-]+)</g), ([, name = ""]) => name),
  );
  assert.deepEqual(layers.flat().sort(), [...dependenciesOf.keys()].sort());
  const depthOf = (name: string): number => layers.findIndex((layer) => layer.includes(name));
  for (const [name, dependencies] of dependenciesOf) {
    const above = dependencies.filter((one) => depthOf(one) < depthOf(name));
    assert.deepEqual(above, [], name);
  }
});
