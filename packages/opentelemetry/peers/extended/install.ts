import { installedTool } from "../../../../tooling/tools.ts";

/** Installs Sentry's SDK for Node. */
export async function install(): Promise<Record<string, string>> {
  return { SENTRY_SDK: await installedTool("@sentry/node", "11.27.0") };
}
