import { installLibraries } from "../../../../tooling/libraries.ts";

/** `RECIPES` is a folder whose `node_modules` has the libraries of the recipes for JWTs and request ids. */
export async function install(): Promise<Readonly<Record<string, string>>> {
  return { RECIPES: await installLibraries("recipes", ["jose@6.3.3", "pino@10.4.0"]) };
}
