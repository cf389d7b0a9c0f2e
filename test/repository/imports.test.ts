// The manifests say which packages may import which. Tests are free to import others.
import assert from "node:assert/strict";
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { withDependencies } from "../../scripts/support/packing.ts";
import { filesUnder, publicPackages, root, workspaces } from "../../tooling/repository.ts";

/** Imports of types that do not appear in a package's declarations, so that its users need not install them. */
const typesOnly: Readonly<Record<string, readonly string[]>> = {
  "@pipit/opentelemetry": ["@pipit/client", "@pipit/server"],
};

for (const { name, folder, dependencies, peers } of publicPackages()) {
  test(`${name} imports only the packages in its manifest`, () => {
    const allowed = new Set([...dependencies, ...peers, ...(typesOnly[name] ?? [])]);
    const sources = filesUnder(`${folder}/src`).filter((path) => !path.endsWith(".test.ts"));
    const undeclared = sources.flatMap((path) => {
      const text = readFileSync(join(root, path), "utf8");
      const imports = text.matchAll(
        /(?:^(?:import|export|\})(?: [^"`\n]*\bfrom)? |\bawait import\()"(@pipit\/[\w-]+|pipit\b)/gm,
      );
      return Array.from(imports, ([, used = ""]) => used)
        .filter((used) => !allowed.has(used))
        .map((used) => `${path}: ${used}`);
    });
    assert.deepEqual(undeclared, []);
  });
}

test("no package depends on the client, the server or pipit, except the command line, the reply stores and pipit itself", () => {
  const top = ["@pipit/client", "@pipit/server", "pipit"];
  const above = ["pipit", "@pipit/cli", "@pipit/reply-stores"];
  for (const { name, dependencies } of publicPackages().filter(({ name }) => !above.includes(name))) {
    assert.deepEqual(
      dependencies.filter((one) => top.includes(one)),
      [],
      name,
    );
  }
});

test("the client and the server install no registry and no protocol but the native one", () => {
  const installed = withDependencies(["client", "server"]).map(({ name }) => name.replace("@pipit/", ""));
  assert.deepEqual(installed, [
    "balancer",
    "client",
    "codec",
    "connection",
    "core",
    "protocol",
    "server",
    "transport-tcp",
  ]);
});

test("scripts, test/e2e and test/repository are imported only by each other, and tooling imports no package", () => {
  const importing = (folders: readonly string[], specifier: RegExp): string[] =>
    folders
      .flatMap(filesUnder)
      .filter((path) => path.endsWith(".ts") && specifier.test(readFileSync(join(root, path), "utf8")));
  const own = workspaces().flatMap((folder) => ["src", "test", "peers", "bench"].map((part) => `${folder}/${part}`));
  const spanning = readdirSync(join(root, "test"), { withFileTypes: true })
    .filter((entry) => entry.isDirectory() && !["e2e", "repository"].includes(entry.name))
    .map(({ name }) => `test/${name}`);
  const restricted = /from "(\.\.\/)+(scripts|(test\/)?(e2e|repository))\//;
  assert.deepEqual(importing([...own, ...spanning, "tooling"], restricted), []);
  assert.deepEqual(importing(["tooling"], /from "(@pipit\/|pipit\b|\.\.\/)/), []);
});
