import { installLibraries } from "../../../../tooling/libraries.ts";
import { installPostgres } from "../../../../tooling/postgres.ts";
import { installPrisma7 } from "../../orms/installers.ts";

const packages = ["class-transformer@0.5.1", "drizzle-orm@0.45.4", "mongoose@9.15.2", "pg@8.23.1", "sequelize@6.37.8"];

/** Installs PostgreSQL. `VALUE_LIBRARIES` is a folder whose `node_modules` has the libraries, and `PRISMA` one with Prisma. */
export async function install(): Promise<Readonly<Record<string, string>>> {
  return {
    ...(await installPostgres()),
    VALUE_LIBRARIES: await installLibraries("masks", packages),
    PRISMA: await installPrisma7("prisma-7", ["@prisma/adapter-pg"], []),
  };
}
