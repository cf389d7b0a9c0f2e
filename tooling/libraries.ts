// Installs the libraries that the manual's recipes use. The stage `latest` runs the tests of every folder whose `install.ts`
// imports this file, directly or not.
import { createHash } from "node:crypto";
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type RunResult, run } from "./run.ts";
import { installOnce } from "./tools.ts";

/** Options of {@link installLibraries}. */
export interface LibraryOptions {
  /** By package, the range or tag that replaces `latest`: `{ prisma: "7" }` for a recipe that is written for Prisma 7. */
  readonly latest?: Readonly<Record<string, string>>;
}

/** A library that {@link installLibraries} has installed in its latest release. */
export interface LatestRelease {
  readonly name: string;
  readonly version: string;
  readonly pinned: string;
}

const hashLength = 12;
const latestReleases: LatestRelease[] = [];

/**
 * Installs packages from npm, without their install scripts, and returns the folder whose `node_modules` has them.
 *
 * Pinned versions are installed once per machine. With `PIPIT_LIBRARIES=latest`, each package's latest release is installed
 * instead, anew for each call, into a folder that is removed when this process exits.
 *
 * @param name of the folder
 * @param packages with exact versions: `hono@4.13.28`, or `alias@npm:hono@4.13.28`
 * @throws Error if npm cannot install them
 */
export async function installLibraries(
  name: string,
  packages: readonly string[],
  options: LibraryOptions = {},
): Promise<string> {
  if (process.env["PIPIT_LIBRARIES"] === "latest") return installLatest(name, packages, options.latest ?? {});
  const hash = createHash("sha256").update(packages.join(" ")).digest("hex").slice(0, hashLength);
  return installOnce(`${name}-${hash}`, (folder) => npmInstall(folder, packages));
}

/** Returns the latest releases that were installed since the last call, for the report of a failure. */
export function takeLatestReleases(): LatestRelease[] {
  return latestReleases.splice(0);
}

async function installLatest(
  folderName: string,
  packages: readonly string[],
  ranges: Readonly<Record<string, string>>,
): Promise<string> {
  const libraries = packages.map((spec) => {
    const name = spec.slice(0, spec.indexOf("@", 1));
    const versionStart = spec.lastIndexOf("@") + 1;
    return { name, pinned: spec.slice(versionStart), wanted: spec.slice(0, versionStart) + (ranges[name] ?? "latest") };
  });
  const wanted = libraries.map((library) => library.wanted);
  const folder = mkdtempSync(join(tmpdir(), `pipit-latest-${folderName}-`));
  process.setMaxListeners(process.getMaxListeners() + 1);
  process.once("exit", () => rmSync(folder, { recursive: true, force: true }));
  // Without --prefer-online, npm may resolve a tag from its own cache. Without --force, it installs nothing while one library's
  // peer range lags behind another's release, although the recipe may well work.
  const { ok, output } = await npmInstall(folder, ["--force", "--prefer-online", ...wanted]);
  if (!ok) throw new Error(`Cannot install ${wanted.join(", ")}: ${output}`);
  for (const { name, pinned } of libraries) {
    const manifest = readFileSync(join(folder, "node_modules", name, "package.json"), "utf8");
    latestReleases.push({ name, pinned, version: (JSON.parse(manifest) as { version: string }).version });
  }
  return folder;
}

function npmInstall(folder: string, args: readonly string[]): Promise<RunResult> {
  return run("npm", [
    "install",
    "--prefix",
    folder,
    "--no-save",
    "--no-audit",
    "--no-fund",
    "--ignore-scripts",
    ...args,
  ]);
}
