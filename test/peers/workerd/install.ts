import { installedTool } from "../../../tooling/tools.ts";

/** Installs miniflare, with workerd. Its folder is in the environment variable MINIFLARE. */
export async function install(): Promise<Readonly<Record<string, string>>> {
  return { MINIFLARE: await installedTool("miniflare", "5.20261225.2") };
}
