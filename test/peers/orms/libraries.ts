import { codeBlock, exampleStore, replaced } from "../../../tooling/manual.ts";
import type { DatabaseName } from "./databases.ts";

/** A library on a database, as the manual sets it up. */
export interface Library {
  readonly database: DatabaseName;
  /** The manual's module, which exports `db` and `store`. */
  readonly store: string;
  /** Whether the store is `postgresReplyStore`, or a `databaseReplyStore` with or without `transactionGuard`. */
  readonly kind: "postgres" | "guarded" | "unguarded";
  /** The variable of `install.ts` that names the library's folder. Default `ORMS`. */
  readonly installedIn?: "PRISMA_8" | "DRIZZLE_1";
  /** A statement that the manual says to run once on the database. */
  readonly setUp?: string;
  /** For Prisma 7. */
  readonly prismaSchema?: string;
  /** For Prisma 8. */
  readonly prismaContract?: string;
  /** The source of what `programs/orm-shop.ts` needs beside the store. It can use `db`, and the types `Tx` and `ReplyRow`. */
  readonly queries: string;
}

const prismaSchema = `${exampleStore("schema.prisma")}
model Order {
  id   Int    @id @default(autoincrement())
  item String
  @@map("orders")
}
`;

export const pgOnPostgres: Library = {
  database: "PostgreSQL",
  kind: "postgres",
  store: codeBlock("docs/reply-stores.md", "// pg-store.ts"),
  queries: `
    export const outside = db;
    export const execute = (tx: Tx, sql: string) => tx.query(sql);
    export async function unguarded(run: (tx: Tx) => Promise<void>) {
      const tx = await db.connect();
      try {
        await tx.query("BEGIN");
        await run(tx);
        await tx.query("COMMIT");
      } catch (error) {
        await tx.query("ROLLBACK");
        throw error;
      } finally {
        tx.release();
      }
    }`,
};

export const prismaOnPostgres: Library = {
  database: "PostgreSQL",
  kind: "postgres",
  store: exampleStore("prisma-store.ts"),
  prismaSchema,
  queries: `
    export const outside = db;
    export const execute = (tx: Tx, sql: string) => tx.$executeRawUnsafe(sql);
    export const unguarded = (run: (tx: Tx) => Promise<void>) => db.$transaction(run, { timeout: 60_000 });
    export const addOrder = (tx: Tx, item: string) => tx.order.create({ data: { item } });
    export const upsert = (tx: Tx, row: ReplyRow) => tx.reply.upsert({ where: { id: row.id }, create: row, update: row });`,
};

export const prismaOnSqlite: Library = {
  database: "SQLite",
  kind: "unguarded",
  store: exampleStore("libsql-store.ts"),
  setUp: codeBlock("examples/reply-stores/README.md", "-- Write-ahead logging"),
  prismaSchema: replaced(replaced(prismaSchema, '"postgresql"', '"sqlite"'), "@db.Timestamptz", ""),
  queries: prismaOnPostgres.queries,
};

export const prisma8OnPostgres: Library = {
  database: "PostgreSQL",
  kind: "postgres",
  installedIn: "PRISMA_8",
  store: codeBlock("docs/orms.md", "// prisma-store.ts"),
  prismaContract: codeBlock("docs/orms.md", "// contract.ts"),
  queries: `
    // Only Prisma's command signs a database, and the suite creates its tables with SQL.
    const warn = console.warn;
    console.warn = (...args) => args[0]?.code === "CONTRACT.SIGNATURE_MISSING" || warn(...args);
    export const outside = db;
    export const execute = (tx: Tx, sql: string) =>
      tx.execute(db.raw.sql(Object.assign([sql], { raw: [sql] })).affectedCount().build());
    export const unguarded = (run: (tx: Tx) => Promise<void>) => db.transaction(run);
    export const upsert = (tx: Tx, row: ReplyRow) => tx.orm.public.Reply.upsert({ create: row, update: row });`,
};

export const drizzleOnPostgres: Library = {
  database: "PostgreSQL",
  kind: "postgres",
  store: codeBlock("docs/orms.md", "// drizzle-store.ts"),
  queries: `
    import { sql } from "drizzle-orm";
    import { replies } from "./store.ts";
    export const outside = db;
    export const execute = (tx: Tx, text: string) => tx.execute(sql.raw(text));
    export const unguarded = (run: (tx: Tx) => Promise<void>) => db.transaction(run);
    export const upsert = (tx: Tx, row: ReplyRow) => tx.insert(replies).values(row).onConflictDoNothing();`,
};

export const drizzle1OnPostgres: Library = { ...drizzleOnPostgres, installedIn: "DRIZZLE_1" };

export const typeOrmOnPostgres: Library = {
  database: "PostgreSQL",
  kind: "postgres",
  store: codeBlock("docs/orms.md", "// typeorm-store.ts"),
  queries: `
    export const outside = db.manager;
    export const execute = (tx: Tx, sql: string) => tx.query(sql);
    export const unguarded = (run: (tx: Tx) => Promise<void>) => db.transaction(run);
    export const onCommit = (hook: (tx: Tx) => Promise<void>) =>
      db.subscribers.push({ afterTransactionCommit: ({ manager }) => hook(manager) });
    export const upsert = (tx: Tx, row: ReplyRow) => tx.save("pipit_reply", row);`,
};

export const kyselyOnMariaDb: Library = {
  database: "MariaDB",
  kind: "unguarded",
  store: exampleStore("mariadb-store.ts"),
  queries: `
    import { sql } from "kysely";
    export const outside = db;
    export const execute = (tx: Tx, text: string) => sql.raw(text).execute(tx);
    export const unguarded = (run: (tx: Tx) => Promise<void>) => db.transaction().execute(run);
    export const upsert = (tx: Tx, row: ReplyRow) => tx.replaceInto("pipit_reply").values(row).execute();`,
};

export const kyselyOnPostgres: Library = {
  database: "PostgreSQL",
  kind: "postgres",
  store: codeBlock("docs/orms.md", "// kysely-store.ts"),
  queries: replaced(kyselyOnMariaDb.queries, /export const upsert.*/, ""),
};

export const nodeSqlite: Library = {
  database: "SQLite",
  kind: "unguarded",
  store: exampleStore("sqlite-store.ts"),
  queries: `
    import { DatabaseSync } from "node:sqlite";
    import { transaction } from "./store.ts";
    // The manual's \`db\` refuses writes, so it cannot make the mistake of writing outside the transaction.
    export const outside = new DatabaseSync(process.env.DATABASE_URL!, { timeout: 60_000 });
    export const execute = async (tx: Tx, sql: string) => tx.exec(sql);
    export const unguarded = transaction;
    export const upsert = async (tx: Tx, { id, call, digest, expires, error, body }: ReplyRow) =>
      tx.prepare("REPLACE INTO pipit_reply VALUES (?, ?, ?, ?, ?, ?)").run(id, call, digest, expires.toISOString(), error, body);`,
};
