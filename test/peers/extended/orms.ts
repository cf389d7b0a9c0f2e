import { load, type Untyped } from "../values/libraries.ts";

const [{ Kysely, PostgresDialect }, { default: createKnex }] = await Promise.all([load("kysely"), load("knex")]);

interface Modes {
  readonly isolationLevel?: string;
  readonly accessMode?: "read only";
}

/** An ORM's database or transaction object. */
export interface Orm {
  insert(item: string): Promise<unknown>;
  transaction(work: (inner: Orm) => Promise<unknown>, modes?: Modes): Promise<unknown>;
}

const knex = createKnex({ client: "pg" });

/** @param name under which `install.ts` has installed a version of Drizzle */
async function loadDrizzle(name: string): Promise<(connection: unknown) => Orm> {
  const [{ drizzle }, { pgTable, text }] = await Promise.all([load(`${name}/node-postgres`), load(`${name}/pg-core`)]);
  const paid = pgTable("paid", { item: text() });
  const withDrizzle = (db: Untyped): Orm => ({
    insert: async (item) => db.insert(paid).values({ item }),
    transaction: (work, modes) => db.transaction((tx: Untyped) => work(withDrizzle(tx)), modes),
  });
  return (client) => withDrizzle(drizzle({ client }));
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
function kyselyOn(connection: unknown): Untyped {
  const pool = { connect: async () => connection, end: async () => {} };
  return new Kysely({ dialect: new PostgresDialect({ pool }) });
}

/** Each ORM on `context.transaction`. */
export const orms: Readonly<Record<string, (connection: unknown) => Orm>> = {
  Drizzle: await loadDrizzle("drizzle-orm"),
  "Drizzle 1.0": await loadDrizzle("drizzle-1"),
  Kysely: (connection) => withKysely(kyselyOn(connection)),
  Knex: (connection) => withKnex(knex, connection),
};
