// The stores for PostgreSQL that users have copied from the manual of 1.10. Each is a guarded `databaseReplyStore`.
import { join, relative } from "node:path";
import { codeBlock, replaced } from "../../../tooling/manual.ts";
import { root } from "../../../tooling/repository.ts";
import * as today from "./libraries.ts";
import type { Library } from "./libraries.ts";

const page = relative(root, join(process.env["COPIED_DOCS"] as string, "docs/reply-stores.md"));
const copied = (library: Library, name: string): Library => ({
  ...library,
  kind: "guarded",
  store: codeBlock(page, `// ${name}`),
});

export const copiedPrisma: Library = copied(today.prismaOnPostgres, "prisma-store.ts");
export const copiedPrisma8: Library = copied(today.prisma8OnPostgres, "prisma8-store.ts");
export const copiedDrizzle: Library = copied(today.drizzleOnPostgres, "drizzle-store.ts");

export const copiedTypeOrm: Library = {
  ...copied(today.typeOrmOnPostgres, "typeorm-store.ts"),
  queries: `import { forStore } from "./store.ts";
    ${replaced(today.typeOrmOnPostgres.queries, "db.subscribers", "forStore.db.subscribers")}`,
};

/** The changes that the manual lists for Kysely on PostgreSQL, with the pool of its store for Prisma. */
const kyselyChanges: readonly (readonly [string | RegExp, string])[] = [
  [/MysqlDialect/g, "PostgresDialect"],
  [/^import .* "mysql2";/m, 'import { Pool } from "pg";\nimport { transactionGuard } from "pipit/server/postgres";'],
  [/createPool\([^;]*;/, /new Pool\([^;]*;/.exec(copiedPrisma.store)?.[0] as string],
  [/return (new Kysely[^;]*);/, "return { db: $1, guard: transactionGuard(pool) };"],
  ["const db = connect()", "const { db } = connect()"],
  ["forStore.transaction().execute(run)", "forStore.guard(() => forStore.db.transaction().execute(run))"],
  [
    /prune: [^]*\.execute\(\),/,
    `prune: (tx, now) => sql${/`\s*DELETE[^`]*`/.exec(copiedPrisma.store)?.[0]}.execute(tx),`,
  ],
];

export const copiedKysely: Library = {
  database: "PostgreSQL",
  kind: "guarded",
  store: kyselyChanges.reduce((store, [from, to]) => replaced(store, from, to), codeBlock(page, "// kysely-store.ts")),
  queries: replaced(
    today.kyselyOnMariaDb.queries,
    'replaceInto("pipit_reply").values(row)',
    'insertInto("pipit_reply").values(row).onConflict((conflict) => conflict.doNothing())',
  ),
};
