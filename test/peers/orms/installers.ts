import { join } from "node:path";
import { installLibraries } from "../../../tooling/libraries.ts";
import { installPostgres } from "../../../tooling/postgres.ts";
import { run } from "../../../tooling/run.ts";
import { installOnce } from "../../../tooling/tools.ts";
import { commits, peer } from "../../releases/sources.ts";

/** The manual has a recipe for Prisma 7, and another for Prisma 8, whose API differs. */
const prisma7Version = "7.10.1";
/** It stays pinned in the stage `latest`, which otherwise tests Drizzle 1.0 as soon as that is released. */
export const drizzleCandidate = "1.0.0-rc.6";

/** Installs Prisma 7 with its adapters and other packages, and returns the folder whose `node_modules` has them. */
export function installPrisma7(name: string, adapters: readonly string[], others: readonly string[]): Promise<string> {
  const prisma = ["prisma", "@prisma/client", ...adapters];
  const latest = Object.fromEntries(prisma.map((one) => [one, "7"]));
  return installLibraries(name, [...prisma.map((one) => `${one}@${prisma7Version}`), ...others], { latest });
}

/**
 * Installs PostgreSQL. `PEER_RELEASE` is a folder with the sources of the peer release's packages, and `COPIED_DOCS` one
 * with the last manual that printed stores for PostgreSQL, which users still run.
 */
export async function installPostgresAndRelease(): Promise<Record<string, string>> {
  return {
    ...(await installPostgres()),
    PEER_RELEASE: await extract(commits[peer], "packages"),
    COPIED_DOCS: await extract(commits["1.10"], "docs"),
  };
}

/** Returns a folder that contains one of the repository's folders, as it was in a commit. */
function extract(commit: string, folder: string): Promise<string> {
  return installOnce(`pipit-${folder}-${commit}`, async (to) => {
    const tar = join(to, `${folder}.tar`);
    const archived = await run("git", ["archive", "--output", tar, commit, folder]);
    return archived.ok ? run("tar", ["-xf", tar, "-C", to]) : archived;
  });
}
