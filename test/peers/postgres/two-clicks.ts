import { after } from "node:test";
import { Pool, type PoolClient } from "pg";
import { createClient, createServer, type RpcError } from "pipit";
import { postgresReplyStore } from "pipit/server/postgres";
import { type Database, startDatabase } from "./database.ts";
import { Shop } from "./shop.ts";

/** What a handler does. `soldOut` is its declared error. */
type Work = (connection: PoolClient, soldOut: Error) => Promise<unknown>;

/** The outcome of two calls with one idempotency key. */
export interface Clicks {
  /** For each call: "ok", or the error's name or code. */
  readonly results: readonly string[];
  readonly runs: number;
  /** The committed rows of the table `paid`. */
  readonly rows: readonly string[];
  /** What `onError` got. */
  readonly logged: string;
}

interface Fixture {
  readonly database: Database;
  /**
   * Sends a call twice at once, and then empties the table `paid`. `key` is also the request. With `waits`, the second
   * call follows the first.
   */
  readonly clickTwice: (
    work: Work,
    options?: { readonly key?: string; readonly isolation?: string; readonly waits?: boolean },
  ) => Promise<Clicks>;
}

/** The outcome of a call that ran once, and wrote `rows`. */
export function succeeded(...rows: string[]): Clicks {
  return { results: ["ok", "ok"], runs: 1, rows, logged: "" };
}

/** Starts a database for the tests of one file. */
export async function startShop(): Promise<Fixture> {
  const database = await startDatabase();
  const owner = new Pool(database.connection).on("error", () => {});
  await owner.query("CREATE TABLE paid (item text UNIQUE)");
  after(() => owner.end().then(() => database.stop()));
  let keys = 0;
  const clickTwice: Fixture["clickTwice"] = async (work, { key = `key ${keys++}`, isolation, waits = false } = {}) => {
    const options = isolation && `-c default_transaction_isolation=${isolation}`;
    const pool = new Pool({ ...database.connection, options });
    let [runs, logged] = [0, ""];
    const onError = (error: unknown) => void (logged += `${String(error)}\n`);
    await using server = createServer({ replyStore: postgresReplyStore(pool), onError }).handle(Shop, {
      async buy(item, context) {
        runs++;
        await work(context.transaction as PoolClient, context.error("soldOut", { item }));
        return "ok";
      },
    });
    await using client = createClient({
      target: `127.0.0.1:${(await server.listen()).port}`,
      retry: { sharedReplyStore: true },
    });
    const click = () =>
      client
        .service(Shop)
        .buy(key, { idempotencyKey: key, timeoutMs: 60_000 })
        .catch((error: RpcError) => error.error ?? error.code);
    const results = waits ? [await click(), await click()] : await Promise.all([click(), click()]);
    await pool.end();
    const { rows } = await owner.query<{ item: string }>("DELETE FROM paid RETURNING item");
    return { results, runs, rows: rows.map(({ item }) => item).sort(), logged };
  };
  return { database, clickTwice };
}
