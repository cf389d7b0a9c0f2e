import { installLibraries } from "../../../../tooling/libraries.ts";
import { installPostgres } from "../../../../tooling/postgres.ts";

/** `QUEUES` is a folder whose `node_modules` has pg-boss and `pg`. */
export async function install(): Promise<Readonly<Record<string, string>>> {
  return { QUEUES: await installLibraries("queues", ["pg-boss@12.45.0", "pg@8.23.1"]), ...(await installPostgres()) };
}
