// Removes the packages' CommonJS builds before npm bundles the packages into the tarball of `pipit`, which has its own
// copy for `require`. `npm run build` restores them.
import { existsSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { basename, join, posix, relative, sep } from "node:path";
import { publicPackages, root } from "../tooling/repository.ts";

for (const { folder } of publicPackages().filter(({ name }) => name !== "pipit")) {
  const dist = join(root, folder, "dist");
  const files = readdirSync(dist, { recursive: true, encoding: "utf8" }).map((name) => join(dist, name));
  for (const file of files.filter((name) => name.endsWith(".cjs"))) {
    // An entry point must still resolve for tools that convert our ES modules to CommonJS, such as Babel and tsx.
    if (existsSync(file.replace(/\.cjs$/, ".js")))
      writeFileSync(file, forwarder(basename(folder), relative(dist, file)));
    else rmSync(file);
  }
}

/** The source that replaces a CommonJS entry point, whose `path` is relative to the `dist` folder of the package `name`. */
function forwarder(name: string, path: string): string {
  const stem = path.replaceAll(sep, "/").replace(/\.cjs$/, "");
  const esModule = `require("./${posix.basename(stem)}.js")`;
  const nodeCopy = `packages/pipit/dist/pipit-node/${`${name}/${stem}`.replace(/\/index$/, "")}.cjs`;
  if (!existsSync(join(root, nodeCopy))) return `module.exports = ${esModule};\n`;
  // Jest may convert `pipit` but not the bundled packages. It then gets the copy for Node, by a call that bundlers ignore.
  const inTarball = posix.relative(posix.dirname(`node_modules/@pipit/${name}/dist/${stem}`), nodeCopy);
  return `try {
  module.exports = ${esModule};
} catch (error) {
  const load = module.require;
  if (error.name !== "SyntaxError" || load === undefined) throw error;
  module.exports = load.call(module, "${inTarball}");
}
`;
}
