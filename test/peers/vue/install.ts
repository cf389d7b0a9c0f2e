import { installLibraries } from "../../../tooling/libraries.ts";

/** `VUE` is a folder whose `node_modules` has Vue. */
export async function install(): Promise<Readonly<Record<string, string>>> {
  return { VUE: await installLibraries("vue", ["vue@3.5.49"]) };
}
