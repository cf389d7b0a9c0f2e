// `npm run test:peers [-- PART…]` runs the tests that need programs of others: compilers, servers, clients in other languages.
// |
// Each folder `peers` of a package or an app, or below it, has an `install.ts`, whose `install` gets these programs if they are absent, and
// returns the environment for the `*.test.ts` files beside it. PART is a part of the folder's path, such as `protobuf`.
// The folders `peers/extended` are too slow for CI, and run only if a PART contains `extended`.
import { dirname, join } from "node:path";
import { pathToFileURL } from "node:url";
import { filesUnder, workspaces, root } from "../tooling/repository.ts";
import { run } from "../tooling/run.ts";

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
const wanted = folders
  .filter((folder) => parts.length === 0 || parts.some((part) => folder.includes(part)))
  .filter((folder) => !folder.endsWith("/extended") || parts.some((part) => part.includes("extended")));
if (wanted.length === 0) {
  console.error(`No folder with peers has ${parts.join(" or ")} in its path: there are ${folders.join(", ")}`);
  process.exitCode = 1;
}
// Installing mostly waits for registries, so it runs ahead of the tests. One folder at a time: apt takes a lock.
let previous: Promise<unknown> = Promise.resolve();
const installs = wanted.map(
  (folder) => (previous = previous.then(() => install(folder))) as ReturnType<typeof install>,
);
for (const [i, folder] of wanted.entries()) {
  const env = await installs[i];
  const flags = ["--conditions=pipit-source", "--import", "tsx"];
  const result = env && (await run("node", [...flags, "scripts/test.ts", `${folder}/`], { env, show: true }));
  if (result?.ok !== true) process.exitCode = 1;
}

/** Returns the environment for the folder's tests, or undefined if its programs cannot be installed. */
async function install(folder: string): Promise<Readonly<Record<string, string>> | undefined> {
  const start = performance.now();
  try {
    const installer = (await import(pathToFileURL(join(root, folder, "install.ts")).href)) as Installer;
    const env = await installer.install();
    console.log(`${folder}: installed in ${Math.round(performance.now() - start)} ms`);
    return env;
  } catch (error) {
    console.log(`not ok ${folder}: ${(error as Error).message}`);
    return undefined;
  }
}
