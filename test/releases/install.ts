import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { version as esbuildVersion } from "esbuild";
import { installPostgres } from "../../tooling/postgres.ts";
import { root } from "../../tooling/repository.ts";
import { run } from "../../tooling/run.ts";
import { hashOf, installedTool, installOnce } from "../../tooling/tools.ts";
import { install as installRegistries } from "../../packages/registry-drivers/peers/servers/install.ts";
import { buildPackages, buildPrograms, programFiles } from "./build.ts";
import { commits, type EarlierRelease, peer } from "./sources.ts";

/** Installs the peer release. `JOSE` is the folder of that library, in the version that the release's shop pins. */
export async function install(): Promise<Record<string, string>> {
  const env = await installReleases([peer]);
  const manifest = readFileSync(join(await extract(commits[peer]), "examples/shop/package.json"), "utf8");
  const { dependencies } = JSON.parse(manifest) as { readonly dependencies: { readonly jose: string } };
  return { ...env, JOSE: await installedTool("jose", dependencies.jose) };
}

/**
 * `EARLIER` is JSON: for each earlier release, a folder with the repository as it was at that commit. `BUILDS` has the
 * built packages of each release, and the programs. Earlier releases are built once per machine, the rest once per run.
 */
export async function installReleases(releases: readonly EarlierRelease[]): Promise<Record<string, string>> {
  const repositories: Record<string, string> = {};
  const builds = await buildToday();
  for (const release of releases) {
    const commit = commits[release];
    repositories[release] = await extract(commit);
    builds[release] = await buildOnce(commit, repositories[release]);
  }
  const servers = { ...(await installPostgres()), ...(await installRegistries()) };
  return { EARLIER: JSON.stringify(repositories), BUILDS: JSON.stringify(builds), ...servers };
}

async function buildToday(): Promise<Record<string, string>> {
  const folder = mkdtempSync(join(tmpdir(), "pipit-builds-"));
  process.once("exit", () => rmSync(folder, { recursive: true, force: true }));
  const [today, programs] = [join(folder, "today"), join(folder, "programs")];
  await Promise.all([buildPackages(root, today), buildPrograms(programFiles(), programs)]);
  return { today, programs };
}

function buildOnce(commit: string, repository: string): Promise<string> {
  const builder = hashOf(["build.ts", "packages.ts"].map((name) => fileURLToPath(new URL(name, import.meta.url))));
  return installOnce(`pipit-build-${commit}-${esbuildVersion}-${builder}`, (to) =>
    buildPackages(repository, to).then(
      () => ({ ok: true, output: "", durationMs: 0 }),
      (error: unknown) => ({ ok: false, output: String(error), durationMs: 0 }),
    ),
  );
}

function extract(commit: string): Promise<string> {
  return installOnce(`pipit-release-${commit}`, async (to) => {
    const tar = join(to, "tree.tar");
    const archived = await run("git", ["archive", "--output", tar, commit]);
    if (archived.ok) return run("tar", ["-xf", tar, "-C", to]);
    const hint = "If this clone is shallow, get the whole history: git fetch --unshallow";
    return { ...archived, output: `${archived.output}${hint}` };
  });
}
