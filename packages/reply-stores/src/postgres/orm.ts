import { describeValue } from "@pipit/core/internal";
import type { PostgresConnection, PostgresPool } from "../guard/postgres-pool.ts";

/** The client of Drizzle, Kysely, Prisma or TypeORM. */
export type PostgresOrm = { $transaction(...args: never[]): unknown } | { transaction(...args: never[]): unknown };

/** A function whose last overload takes a callback, which gets a transaction of type `T`. */
type Begin<T> = (run: (transaction: T) => never, ...rest: never[]) => unknown;

/** The type of the transactions of the client `Orm`, or without one, of the connections of `Pool`. */
export type PostgresTransaction<Orm, Pool> = Orm extends undefined
  ? // The last overload of `connect` in `pg` takes a callback, and would hide the first.
    Pool extends { connect(): Promise<infer T>; connect(callback: never): void }
    ? T
    : PostgresConnection
  : Orm extends { $transaction: Begin<infer T> }
    ? T
    : Orm extends { manager: infer T }
      ? T
      : Orm extends { transaction(): { execute: Begin<infer T> } }
        ? T
        : Orm extends { transaction: Begin<infer T> }
          ? T
          : never;

type Run<T> = (transaction: object) => Promise<T>;

/** How a library runs a transaction. */
export interface Library {
  /** Calls `run` in a new transaction, and commits it unless `run` rejects. */
  transaction<T>(run: Run<T>, timeoutMs: number): PromiseLike<T>;
  /**
   * Whether the guard must refuse a query after its transaction has ended. Prisma does that itself, and Prisma 8
   * remembers connections by identity, which the guard's proxy would change.
   */
  readonly refuseLateQueries: boolean;
}

interface Prisma7 {
  $transaction<T>(run: Run<T>, options: { readonly timeout: number; readonly maxWait: number }): Promise<T>;
}

interface Kysely {
  transaction(): { execute<T>(run: Run<T>): Promise<T> };
}

/** Drizzle, TypeORM and Prisma 8. */
interface CallbackOrm {
  transaction<T>(run: Run<T>): PromiseLike<T>;
}

/** Recognizes an ORM by its members, since Pipit imports none. @throws TypeError if `orm` has no transactions */
export function libraryOf(pool: PostgresPool, orm: PostgresOrm | undefined): Library {
  if (orm === undefined) return { transaction: (run) => plainTransaction(pool, run), refuseLateQueries: true };
  const members = Object(orm) as Readonly<Record<string, unknown>>;
  if (typeof members["$transaction"] === "function") {
    return {
      transaction: (run, timeout) => (orm as Prisma7).$transaction(run, { timeout, maxWait: timeout }),
      refuseLateQueries: false,
    };
  }
  if (typeof members["transaction"] !== "function") {
    throw new TypeError(
      `Option orm: expected a client of Drizzle, Kysely, Prisma or TypeORM, got ${describeValue(orm)}`,
    );
  }
  if ("selectFrom" in members)
    return { transaction: (run) => (orm as Kysely).transaction().execute(run), refuseLateQueries: true };
  const isPrisma8 = "orm" in members && "runtime" in members;
  return { transaction: (run) => (orm as CallbackOrm).transaction(run), refuseLateQueries: !isPrisma8 };
}

async function plainTransaction<T>(pool: PostgresPool, run: Run<T>): Promise<T> {
  // This is the guard's proxy, so replacing a method does not change the pool's connection.
  const connection = await pool.connect();
  const [query, release] = [connection.query.bind(connection), connection.release.bind(connection)];
  // A query builder that a handler puts on the connection releases it after each query.
  connection.release = () => {};
  try {
    await query("BEGIN");
    const result = await run(connection);
    await query("COMMIT");
    return result;
  } catch (error) {
    // If the rollback fails, the guard closes the connection.
    await query("ROLLBACK").catch(() => {});
    throw error;
  } finally {
    release();
  }
}
