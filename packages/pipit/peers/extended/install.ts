import { join } from "node:path";
import { installLibraries } from "../../../../tooling/libraries.ts";

/** The libraries of the manual's recipes, in the newest major versions that run on Node 20. */
const packages = ["@modelcontextprotocol/sdk@1.32.3", "ai@6.0.347", "hono@4.13.28", "msw@2.15.0", "zod@4.6.7"];

/** `RECIPE_LIBRARIES` is a `node_modules` folder with the libraries. */
export async function install(): Promise<Record<"RECIPE_LIBRARIES", string>> {
  return { RECIPE_LIBRARIES: join(await installLibraries("recipes", packages), "node_modules") };
}
