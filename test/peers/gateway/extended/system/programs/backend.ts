// A backend with the manual's store for Drizzle, its subscription to a table, and its lock.
import { followParent, notifyParent, stopWhenAsked } from "nodes/parent";
import { createServer } from "pipit";
import type { Untyped } from "../../../../../recipes/support.ts";
import { Shop } from "./contract.ts";

export interface BackendSettings {
  readonly name: string;
  readonly port: number;
}

/** The manual's code, and Drizzle's `sql`. */
type Recipes = Readonly<Record<"store" | "watch" | "lock" | "sql", Untyped>>;

export async function runBackend({ store, watch, lock, sql }: Recipes): Promise<void> {
  followParent();
  const { name, port } = JSON.parse(process.argv[2] as string) as BackendSettings;
  const server = createServer({
    replyStore: store,
    // All gateways are one caller, so only the keys that `forward` derives keep the users apart.
    identify: () => "gateway",
    onError() {},
  }).handle(Shop, {
    async buy({ item }, context) {
      const tx = store.transactionOf(context);
      // The test reads in pg_stat_activity which processes a transaction has come through.
      const route = `${context.metadata.text("x-gateway")} ${name}`;
      await tx.execute(sql`SELECT set_config('application_name', ${route}, true)`);
      await tx.execute(lock);
      const user = context.metadata.text("x-user");
      const { rows } = await tx.execute(sql`INSERT INTO orders ("user", item) VALUES (${user}, ${item}) RETURNING *`);
      return rows[0];
    },
    watch,
  });
  await server.listen({ host: "127.0.0.1", port });
  stopWhenAsked(name, () => server.close());
  notifyParent({ type: "ready" });
}
