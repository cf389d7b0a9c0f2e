import { installedTool } from "../../../../tooling/tools.ts";
import { largeRequestZods, oldest, runs } from "./versions.ts";

/** `ZOD` is JSON, with the folder of each version. `VALIBOT`, `ARKTYPE` and `EFFECT` are folders. */
export async function install(): Promise<Record<string, string>> {
  const folders: Record<string, string> = {};
  for (const zod of [...runs.map((run) => run.zod), ...largeRequestZods])
    folders[zod] = await installedTool("zod", zod);
  return {
    ZOD: JSON.stringify(folders),
    VALIBOT: await installedTool("valibot", oldest.valibot),
    ARKTYPE: await installedTool("arktype", "3.0.11"),
    EFFECT: await installedTool("effect", "4.2.3"),
  };
}
