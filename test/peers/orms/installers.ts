import { join } from "node:path";
import { installLibraries } from "../../../tooling/libraries.ts";
import { installPostgres } from "../../../tooling/postgres.ts";
import { run } from "../../../tooling/run.ts";
import { installOnce } from "../../../tooling/tools.ts";
import { commits } from "../../releases/sources.ts";

const prisma7Version = "7.10.1";
/** It stays pinned in the stage `latest`, which otherwise tests Drizzle 1.0 as soon as that is released. */
export const drizzleCandidate = "1.0.0-rc.6";

/** The last release without `databaseReplyStore`. */
const release13 = commits["1.3"];
/** The last release without `transactionGuard`. */
const release14 = commits["1.4"];

/** Installs Prisma 7 with its adapters and other packages, and returns the folder whose `node_modules` has them. */
export function installPrisma7(name: string, adapters: readonly string[], others: readonly string[]): Promise<string> {
  const prisma = ["prisma", "@prisma/client", ...adapters];
  const latest = Object.fromEntries(prisma.map((one) => [one, "7"]));
  return installLibraries(name, [...prisma.map((one) => `${one}@${prisma7Version}`), ...others], { latest });
}

/** Installs PostgreSQL. `RELEASE_1_3` is a folder with the sources of that release's packages. */
export async function installPostgresAndRelease(): Promise<Record<string, string>> {
  return { ...(await installPostgres()), RELEASE_1_3: await extract(release13, "packages") };
}

/** `MANUAL_1_4` is the page on databases of that release. */
export async function installManualOf14(): Promise<Record<string, string>> {
  return { MANUAL_1_4: join(await extract(release14, "docs"), "docs/databases.md") };
}

/** Returns a folder that contains one of the repository's folders, as it was in a commit. */
function extract(commit: string, folder: string): Promise<string> {
  return installOnce(`pipit-${folder}-${commit}`, async (to) => {
    const tar = join(to, `${folder}.tar`);
    const archived = await run("git", ["archive", "--output", tar, commit, folder]);
    return archived.ok ? run("tar", ["-xf", tar, "-C", to]) : archived;
  });
}
