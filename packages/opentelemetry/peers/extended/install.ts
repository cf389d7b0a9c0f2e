import { installLibraries } from "../../../../tooling/libraries.ts";

/** Installs Sentry's SDK for Node. */
export async function install(): Promise<Record<string, string>> {
  const folder = await installLibraries("sentry", ["@sentry/node@11.32.0"]);
  return { SENTRY_SDK: `${folder}/node_modules/@sentry/node` };
}
