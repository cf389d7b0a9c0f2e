import { installLibraries } from "../../../../tooling/libraries.ts";
import { installPostgres } from "../../../../tooling/postgres.ts";

const prisma = ["prisma", "@prisma/client", "@prisma/adapter-pg"];
const packages = ["pg-boss@12.45.0", "pg@8.23.1", ...prisma.map((name) => `${name}@7.10.1`)];
/** pg-boss's `fromPrisma` needs Prisma 7. */
const latest = Object.fromEntries(prisma.map((name) => [name, "7"]));

/** `QUEUES` is a folder whose `node_modules` has pg-boss and Prisma. */
export async function install(): Promise<Readonly<Record<string, string>>> {
  return { QUEUES: await installLibraries("queues", packages, { latest }), ...(await installPostgres()) };
}
