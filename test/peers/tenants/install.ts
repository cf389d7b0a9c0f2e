import { installLibraries } from "../../../tooling/libraries.ts";

/** `TENANTS` is a folder whose `node_modules` has the queue that docs/tenants.md uses, and the one that it warns of. */
export async function install(): Promise<Readonly<Record<string, string>>> {
  // The test shows that p-queue 9 loses the async context.
  const packages = ["p-limit@7.3.3", "p-queue@9.3.5"];
  return { TENANTS: await installLibraries("tenants", packages, { latest: { "p-queue": "9" } }) };
}
