import { setTimeout as sleep } from "node:timers/promises";
import { Pool, type PoolClient } from "pg";
import { createServer, service, string, struct, unary } from "pipit";
import { postgresReplyStore } from "pipit/server/postgres";

export const Shop = service("peers.Shop", {
  buy: unary(string, string, { idempotency: "once", errors: { soldOut: struct({ item: string }) } }),
});

/** Opens a shop that writes its orders into the database whose socket is in this folder. */
export async function openShop(host: string): Promise<{ readonly address: string; close(): Promise<void> }> {
  const pool = new Pool({ host, user: "shop", database: "postgres" });
  const server = createServer({ replyStore: postgresReplyStore(pool), onError: () => {} }).handle(Shop, {
    async buy(item, context) {
      await (context.transaction as PoolClient).query("INSERT INTO paid VALUES ($1)", [item]);
      await sleep(20);
      return `${item} from ${process.pid}`;
    },
  });
  const { port } = await server.listen();
  return {
    address: `127.0.0.1:${port}`,
    async close() {
      await server.close();
      await pool.end();
    },
  };
}

/* Run as a program, this opens a shop, and tells its parent where. */
if (process.send !== undefined && process.argv[2] !== undefined) {
  process.once("disconnect", () => process.exit());
  process.send((await openShop(process.argv[2])).address);
}
