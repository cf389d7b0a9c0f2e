// Finds code that works in CI, but fails on Windows or in a folder such as "My Projects".
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { filesUnder, root, workspaces } from "../../tooling/repository.ts";

interface Rule {
  readonly name: string;
  readonly pattern: RegExp;
  readonly wrong: string;
  readonly right: string;
  /** Whether it also applies to benchmarks and tests with third-party programs, which only run on Linux. */
  readonly appliesOnLinux?: boolean;
}

const rules: readonly Rule[] = [
  {
    name: "a file URL is not used as a path",
    pattern: /import\.meta\.(?:url|resolve\([^()]*\))(?:,?\s*\)\s*\.pathname|\.slice\(|\.replace\("file:)/g,
    wrong: 'new URL("a.csv", import.meta.url).pathname',
    right: 'fileURLToPath(new URL("a.csv", import.meta.url))',
    appliesOnLinux: true,
  },
  {
    name: "a path is not used as a URL",
    pattern: /\bimport\(\s*(?:join|resolve|fileURLToPath)\(|file:\/\/\$\{(?:root|folder|path|process)/g,
    wrong: 'import(join(folder, "a.ts"))',
    right: 'import(pathToFileURL(join(folder, "a.ts")).href)',
  },
  {
    name: "a trailing slash does not test for a folder",
    pattern: /\b(?:exists|stat|access)Sync\((?:`[^`]*\/`|\w+ \+ "\/")/g,
    wrong: 'existsSync(path + "/")',
    right: "statSync(path).isDirectory()",
  },
  {
    name: "a .cmd program is not started without a shell",
    pattern:
      /\b(?:spawn|execFile)(?:Sync|\))?\(\s*(?:"(?:npm|npx|turbo|tsc|tsx)"|join\(\w+, "[^"]*\.bin\/)(?![^;]*\bshell\b)/g,
    wrong: 'spawn("npm", ["ci"]);',
    right: 'run("npm", ["ci"]);',
  },
];

const folders = workspaces()
  .filter((path) => path !== "test")
  .flatMap((path) => ["src", "test", "fuzz", "peers", "bench"].map((name) => `${path}/${name}`));
const sources = [...folders, "scripts", "test", "tooling", "bench"]
  .flatMap(filesUnder)
  .filter((path) => /\.(?:ts|mjs)$/.test(path) && path !== "test/repository/portability.test.ts")
  .map((path) => ({ path, text: readFileSync(join(root, path), "utf8") }));

for (const { name, pattern, wrong, right, appliesOnLinux = false } of rules) {
  test(name, () => {
    assert.deepEqual([wrong.search(pattern) >= 0, right.search(pattern) >= 0], [true, false]);
    const places = sources
      .filter(({ path }) => appliesOnLinux || !/\b(?:peers|releases|bench)\//.test(path))
      .flatMap(({ path, text }) =>
        Array.from(text.matchAll(pattern), ({ index }) => `${path}:${text.slice(0, index).split("\n").length}`),
      );
    assert.deepEqual(places, [], `Write ${right}, not ${wrong}, in ${places.join(", ")}`);
  });
}
