import { installLibraries } from "../../../tooling/libraries.ts";
import { installPostgres } from "../../../tooling/postgres.ts";
import { drizzleCandidate } from "../orms/installers.ts";

const packages = [
  "drizzle-orm@0.45.4",
  `drizzle-1@npm:drizzle-orm@${drizzleCandidate}`,
  "kysely@0.29.10",
  "knex@3.3.0",
  "mongoose@9.15.2",
  // Pipit reads the internals of both major versions, which skip different `get` functions.
  "mongoose-8@npm:mongoose@8.24.15",
  "pg@8.23.1",
  "pg-cursor@2.22.1",
];

/** Installs PostgreSQL. `VALUE_LIBRARIES` is a folder whose `node_modules` has the ORMs. */
export async function install(): Promise<Readonly<Record<string, string>>> {
  const folder = await installLibraries("orms", packages, {
    latest: { "drizzle-1": drizzleCandidate, "mongoose-8": "8" },
  });
  return { ...(await installPostgres()), VALUE_LIBRARIES: folder };
}
