// `npm run release:version` runs `changeset version`, and then copies the new version to what Changesets does not manage:
// the root package, the private workspaces and the lockfile.
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { filesUnder, publicPackages, root, workspaces } from "../tooling/repository.ts";
import { run } from "../tooling/run.ts";

type Fields = Record<string, unknown>;

const read = (path: string): Fields => JSON.parse(readFileSync(join(root, path), "utf8")) as Fields;
const write = (path: string, value: Fields): void =>
  writeFileSync(join(root, path), `${JSON.stringify(value, undefined, 2)}\n`);

// Only `pipit` keeps a changelog, so the text of a changeset for other packages would be lost.
for (const path of filesUnder(".changeset").filter((each) => each.endsWith(".md"))) {
  if (!/^["']?pipit["']?:/m.test(readFileSync(join(root, path), "utf8")))
    throw new Error(`${path} must name the package "pipit", whose changelog all packages share`);
}

const changelog = join(root, "packages/pipit/CHANGELOG.md");
const title = "# pipit\n\n";
const [head = ""] = readFileSync(changelog, "utf8").split(/^(?=## )/m, 1);

if (!(await run("changeset", ["version"], { show: true })).ok) process.exit(1);

// Changesets can put the new section between the title and the introduction, so the head is written anew.
// A changeset that brings its own headings leaves the heading of Changesets empty.
const sections = readFileSync(changelog, "utf8")
  .slice(title.length)
  .replace(head.slice(title.length), "")
  .replaceAll(/^### \w+ Changes\n+(?=#)/gm, "");
writeFileSync(changelog, head + sections);

const pointer =
  "All packages share one version, and [one changelog](../pipit/CHANGELOG.md), which has the steps of each upgrade.";
for (const { name, folder } of publicPackages()) {
  if (name !== "pipit") writeFileSync(join(root, folder, "CHANGELOG.md"), `# ${name}\n\n${pointer}\n`);
}

const version = String(read("packages/core/package.json")["version"]);
const lockfile = read("package-lock.json");
const locked = lockfile["packages"] as Record<string, Fields>;
for (const folder of ["", ...workspaces()]) {
  const path = join(folder, "package.json");
  // The root is also named `pipit`. The build metadata keeps the two tarballs apart, and `npm publish` removes it.
  const manifest: Fields = { ...read(path), version: folder === "packages/pipit" ? `${version}+unbundled` : version };
  write(path, manifest);
  const entry = locked[folder] ?? {};
  for (const field of ["version", "dependencies", "devDependencies", "peerDependencies"]) {
    if (field in entry) entry[field] = manifest[field];
  }
}
write("package-lock.json", { ...lockfile, version });
