// `npm run test:peers [-- PART…]` runs the tests that need programs of others: compilers, servers, clients in other languages.
// |
// Each folder `peers` of a package or an app, or below it, has an `install.ts`, whose `install` gets these programs if they are absent, and
// returns the environment for the `*.test.ts` files beside it. PART is a part of the folder's path, such as `protobuf`.
import { dirname, join } from "node:path";
import { pathToFileURL } from "node:url";
import { filesUnder, workspaces, root } from "./support/repository.ts";
import { run } from "./support/run.ts";

/** What an `install.ts` exports. */
interface Installer {
  /** Called before the tests, in every run: installs only what is absent. */
  readonly install: () => Promise<Readonly<Record<string, string>>>;
}

process.chdir(root);
const parts = process.argv.slice(2);
const folders = workspaces()
  .flatMap((project) => filesUnder(`${project}/peers`))
  .filter((path) => path.endsWith("/install.ts"))
  .map((path) => dirname(path));
const wanted = folders.filter((folder) => parts.length === 0 || parts.some((part) => folder.includes(part)));
if (wanted.length === 0) {
  console.error(`No folder with peers has ${parts.join(" or ")} in its path: there are ${folders.join(", ")}`);
  process.exitCode = 1;
}
for (const folder of wanted) {
  const start = performance.now();
  try {
    const { install } = (await import(pathToFileURL(join(root, folder, "install.ts")).href)) as Installer;
    const env = await install();
    console.log(`${folder}: installed in ${Math.round(performance.now() - start)} ms`);
    const flags = ["--conditions=pipit-source", "--import", "tsx"];
    const { ok } = await run("node", [...flags, "scripts/test.ts", `${folder}/`], { env, show: true });
    if (!ok) process.exitCode = 1;
  } catch (error) {
    console.log(`not ok ${folder}: ${(error as Error).message}`);
    process.exitCode = 1;
  }
}
