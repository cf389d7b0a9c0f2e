import { installDebianPackages } from "../../../../../tooling/debian-packages.ts";
import { installLibraries } from "../../../../../tooling/libraries.ts";
import { installPostgres } from "../../../../../tooling/postgres.ts";

/** Installs Chromium and PostgreSQL. `LIBRARIES` is a folder whose `node_modules` has Vite, Drizzle and pg. */
export async function install(): Promise<Readonly<Record<string, string>>> {
  if (process.env["CHROMIUM"] === undefined) await installDebianPackages({ "/usr/bin/chromium": "chromium" });
  const libraries = ["vite@8.4.6", "drizzle-orm@0.45.4", "pg@8.23.1"];
  return { ...(await installPostgres()), LIBRARIES: await installLibraries("whole-system", libraries) };
}
