import { join } from "node:path";
import { installedTool } from "../../../tooling/tools.ts";

/** Installs PM2. Its command is in the environment variable PM2. */
export async function install(): Promise<Readonly<Record<string, string>>> {
  return { PM2: join(await installedTool("pm2", "7.1.5"), "bin/pm2") };
}
