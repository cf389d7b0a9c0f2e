import { installPostgresAndRelease, installPrisma7 } from "../installers.ts";

/** `ORMS` is a folder whose `node_modules` has Prisma 7. */
export async function install(): Promise<Readonly<Record<string, string>>> {
  return { ORMS: await installPrisma7("prisma-7", ["@prisma/adapter-pg"], []), ...(await installPostgresAndRelease()) };
}
