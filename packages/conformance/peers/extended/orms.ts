import { load, type Untyped } from "../values/libraries.ts";

const [{ drizzle }, { pgTable, text }, { Kysely, PostgresDialect }, { default: createKnex }] = await Promise.all([
  load("drizzle-orm/node-postgres"),
  load("drizzle-orm/pg-core"),
  load("kysely"),
  load("knex"),
]);

interface Modes {
  readonly isolationLevel?: string;
  readonly accessMode?: "read only";
}

/** An ORM's database or transaction object. */
export interface Orm {
  insert(item: string): Promise<unknown>;
  transaction(work: (inner: Orm) => Promise<unknown>, modes?: Modes): Promise<unknown>;
}

const paid = pgTable("paid", { item: text() });
const knex = createKnex({ client: "pg" });

function withDrizzle(db: Untyped): Orm {
  return {
    insert: async (item) => db.insert(paid).values({ item }),
    transaction: (work, modes) => db.transaction((tx: Untyped) => work(withDrizzle(tx)), modes),
  };
}

function withKysely(db: Untyped): Orm {
  return {
    insert: (item) => db.insertInto("paid").values({ item }).execute(),
    transaction(work, { isolationLevel, accessMode } = {}) {
      let builder = db.transaction();
      if (isolationLevel !== undefined) builder = builder.setIsolationLevel(isolationLevel);
      if (accessMode !== undefined) builder = builder.setAccessMode(accessMode);
      return builder.execute((tx: Untyped) => work(withKysely(tx)));
    },
  };
}

function withKnex(db: Untyped, connection: unknown): Orm {
  return {
    insert: async (item) => (db.isTransaction ? db("paid") : db("paid").connection(connection)).insert({ item }),
    transaction: async (work, { isolationLevel, accessMode } = {}) =>
      db.transaction((tx: Untyped) => work(withKnex(tx, connection)), {
        connection,
        isolationLevel,
        readOnly: accessMode !== undefined,
      }),
  };
}

/** Kysely on one connection. */
export function kyselyOn(connection: unknown): Untyped {
  const pool = { connect: async () => connection, end: async () => {} };
  return new Kysely({ dialect: new PostgresDialect({ pool }) });
}

/** Each ORM on `context.transaction`, as in docs/databases.md. */
export const orms: Readonly<Record<string, (connection: unknown) => Orm>> = {
  Drizzle: (connection) => withDrizzle(drizzle(connection)),
  Kysely: (connection) => withKysely(kyselyOn(connection)),
  Knex: (connection) => withKnex(knex, connection),
};
