import { installedTool } from "../../../tooling/tools.ts";

/** Installs the `ws` package. Its folder is in the environment variable WS. */
export async function install(): Promise<Readonly<Record<string, string>>> {
  return { WS: await installedTool("ws", "8.23.4") };
}
