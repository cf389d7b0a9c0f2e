import { installedTool } from "../../../tooling/tools.ts";

/** Installs the newest miniflare that runs on Node 20, with workerd. Its folder is in the environment variable MINIFLARE. */
export async function install(): Promise<Readonly<Record<string, string>>> {
  return { MINIFLARE: await installedTool("miniflare", "4.20260426.0") };
}
