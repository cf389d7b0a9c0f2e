// Removes the packages' CommonJS builds before npm bundles the packages into the tarball of `pipit`, which has its own
// copy for `require`. `npm run build` restores them.
import { existsSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { basename, join } from "node:path";
import { publicPackages, root } from "../tooling/repository.ts";

for (const { folder } of publicPackages().filter(({ name }) => name !== "pipit")) {
  const dist = join(root, folder, "dist");
  const files = readdirSync(dist, { recursive: true, encoding: "utf8" }).map((name) => join(dist, name));
  for (const file of files.filter((name) => name.endsWith(".cjs"))) {
    const esModule = file.replace(/\.cjs$/, ".js");
    // An entry point must still resolve for tools that convert our ES modules to CommonJS, such as Babel and tsx.
    if (existsSync(esModule)) writeFileSync(file, `module.exports = require("./${basename(esModule)}");\n`);
    else rmSync(file);
  }
}
