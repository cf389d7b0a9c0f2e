import { Pool, type PoolClient } from "pg";
import type { ReplyStore } from "pipit";
import { postgresReplyStore } from "pipit/server/postgres";
import { runShop } from "./shop.ts";

/** Serves the shop with `postgresReplyStore`. Stores of the kind "wrapped" go through `wrap`. */
export function runPostgresShop(wrap: (store: ReplyStore) => ReplyStore): Promise<void> {
  const store = postgresReplyStore(new Pool({ connectionString: process.env["DATABASE_URL"] }));
  return runShop((kind) => ({
    store: kind === "wrapped" ? wrap(store) : store,
    execute: ({ transaction }, sql) => (transaction as PoolClient).query(sql),
    addOrder: ({ transaction }, item) =>
      (transaction as PoolClient).query("INSERT INTO orders (item) VALUES ($1)", [item]),
  }));
}
