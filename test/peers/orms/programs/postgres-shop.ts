import { Pool, type PoolClient } from "pg";
import { postgresReplyStore } from "pipit/server/postgres";
import { runShop } from "./shop.ts";

/** Serves the shop with `postgresReplyStore`. */
export function runPostgresShop(): Promise<void> {
  const store = postgresReplyStore(new Pool({ connectionString: process.env["DATABASE_URL"] }));
  return runShop(() => ({
    store,
    execute: ({ transaction }, sql) => (transaction as PoolClient).query(sql),
    addOrder: ({ transaction }, item) =>
      (transaction as PoolClient).query("INSERT INTO orders (item) VALUES ($1)", [item]),
  }));
}
