import { join } from "node:path";
import { installPostgres } from "../../../../tooling/postgres.ts";
import { run } from "../../../../tooling/run.ts";
import { installOnce } from "../../../../tooling/tools.ts";
import { install as installRegistries } from "../../../registry/peers/servers/install.ts";
import { commits } from "./sources.ts";

/** `EARLIER` is JSON: for each earlier release, a folder with the repository as it was at that commit. */
export async function install(): Promise<Record<string, string>> {
  const folders: Record<string, string> = {};
  for (const [release, commit] of Object.entries(commits)) folders[release] = await extract(commit);
  return { EARLIER: JSON.stringify(folders), ...(await installPostgres()), ...(await installRegistries()) };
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
