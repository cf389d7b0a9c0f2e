import { installPostgres } from "../../../../tooling/postgres.ts";
import { run } from "../../../../tooling/run.ts";
import { installOnce } from "../../../../tooling/tools.ts";

const packages = [
  "drizzle-orm@0.45.4",
  "kysely@0.28.21",
  "knex@3.3.0",
  "mongoose@8.24.15",
  "pg@8.23.1",
  "pg-cursor@2.22.1",
];

/** Installs PostgreSQL. `VALUE_LIBRARIES` is a folder whose `node_modules` has the ORMs. */
export async function install(): Promise<Readonly<Record<string, string>>> {
  const name = `orms-${packages.map((one) => one.split("@").at(-1)).join("-")}`;
  const folder = await installOnce(name, (to) => run("npm", ["install", "--prefix", to, "--no-save", ...packages]));
  return { ...(await installPostgres()), VALUE_LIBRARIES: folder };
}
