// A backend with the manual's store for Drizzle, and its subscription to a table.
import { followParent, notifyParent, stopWhenAsked } from "@pipit/nodes/parent";
import { createServer } from "pipit";
import type { Untyped } from "../../../../../recipes/support.ts";
import { Shop } from "./contract.ts";

export interface BackendSettings {
  readonly name: string;
  readonly port: number;
}

/** The manual's code, and Drizzle's `sql`. */
type Recipes = Readonly<Record<"store" | "feed" | "sql", Untyped>>;

export async function runBackend({ store, feed, sql }: Recipes): Promise<void> {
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
      const user = context.metadata.text("x-user") ?? "";
      const { rows } = await tx.execute(sql`INSERT INTO orders (user_id, item) VALUES (${user}, ${item}) RETURNING id`);
      return { id: rows[0].id, user, item };
    },
    watch: (request, { metadata, signal }) => feed.watch(request, { user: { id: metadata.text("x-user") }, signal }),
  });
  await server.listen({ host: "127.0.0.1", port });
  const closed = new AbortController();
  void feed.listenForOrders(closed.signal);
  stopWhenAsked(name, () => server.close().then(() => closed.abort()));
  notifyParent({ type: "ready" });
}
