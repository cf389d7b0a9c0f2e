import { readdirSync } from "node:fs";
import { join } from "node:path";
import { installDebianPackages } from "./debian-packages.ts";

/** Debian has a folder for each version. */
const versions = "/usr/lib/postgresql";

/** `POSTGRES` is the folder of PostgreSQL's programs. The tests start servers of their own. */
export async function installPostgres(): Promise<Record<string, string>> {
  await installDebianPackages({ pg_createcluster: "postgresql" }); // the folder is also there if only clients are installed
  return { POSTGRES: join(versions, readdirSync(versions).sort().at(-1) as string, "bin") };
}
