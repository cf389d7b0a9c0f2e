import { installDebianPackages } from "../../../../tooling/debian-packages.ts";
import { installLibraries } from "../../../../tooling/libraries.ts";
import { installMariaDb } from "../../../../tooling/mariadb.ts";
import { drizzleCandidate, installPostgresAndRelease, installPrisma7 } from "../installers.ts";

const pg = ["pg@8.23.1", "@types/pg@8.23.1"];
const others = ["drizzle-orm@0.45.4", "typeorm@1.1.4", "kysely@0.29.10", "mysql2@3.27.0", ...pg];

/** `ORMS`, `PRISMA_8`, `DRIZZLE_1` and `PG_CURSOR` are folders whose `node_modules` have the libraries. */
export async function install(): Promise<Readonly<Record<string, string>>> {
  const [ORMS, PRISMA_8, DRIZZLE_1, PG_CURSOR] = await Promise.all([
    installPrisma7("reply-store-orms", ["@prisma/adapter-pg", "@prisma/adapter-libsql"], others),
    installLibraries("prisma-8", ["@prisma/orm-postgres@8.1.0", ...pg]),
    installLibraries("drizzle-1", [`drizzle-orm@${drizzleCandidate}`, ...pg], {
      latest: { "drizzle-orm": drizzleCandidate },
    }),
    installLibraries("pg-cursor", ["pg-cursor@2.22.1", ...pg]),
  ]);
  await installDebianPackages({ "/usr/sbin/pgbouncer": "pgbouncer" });
  return {
    PGBOUNCER: "/usr/sbin/pgbouncer",
    ORMS,
    PRISMA_8,
    DRIZZLE_1,
    PG_CURSOR,
    ...(await installPostgresAndRelease()),
    ...(await installMariaDb()),
  };
}
