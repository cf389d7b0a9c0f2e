import { join } from "node:path";
import { installLibraries } from "../../../../tooling/libraries.ts";

/** The libraries of the manual's recipes. */
const packages = ["@modelcontextprotocol/sdk@1.32.3", "ai@7.1.30", "hono@5.0.10", "msw@3.0.13", "zod@4.7.4"];

/** `RECIPE_LIBRARIES` is a `node_modules` folder with the libraries. */
export async function install(): Promise<Record<"RECIPE_LIBRARIES", string>> {
  return { RECIPE_LIBRARIES: join(await installLibraries("recipes", packages), "node_modules") };
}
