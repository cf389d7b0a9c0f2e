// One server of a rolling deployment. Each line of input is a `DeployedCommand`: it places that order, and prints the
// result. The first command configures the server.
import { createInterface } from "node:readline";
import { Pool, type PoolClient, type PoolConfig } from "pg";
import { createClient, createServer, databaseReplyStore, type RpcError, service, unary } from "pipit";
import { optional, string, struct, u32 } from "pipit/codec";
import { postgresReplyStore } from "pipit/server/postgres";
import { replyQueries } from "./reply-queries.ts";

export interface DeployedCommand {
  /** A database with the table `placed`, for replies and orders. */
  readonly database: PoolConfig;
  readonly store: "postgresReplyStore" | "databaseReplyStore";
  readonly contract: keyof typeof receipts;
  readonly order: { readonly user: string; readonly key: string; readonly item: string };
  /** The id that the order gets if the handler runs. */
  readonly nextId: number;
}

const receipts = {
  original: struct({ id: u32, cents: u32 }),
  edited: struct({ note: optional(string), cents: u32, id: u32 }),
};

type Place = (command: DeployedCommand) => Promise<unknown>;

async function start({ database, store, contract }: DeployedCommand): Promise<Place> {
  const Receipt = receipts[contract] as typeof receipts.original;
  const Shop = service("deployed.Shop", {
    buy: unary(string, Receipt, { idempotency: "once", errors: { soldOut: Receipt } }),
  });
  const pool = new Pool(database);
  const server = createServer({
    replyStore: store === "postgresReplyStore" ? postgresReplyStore(pool) : databaseReplyStore(replyQueries(pool)),
    identify: ({ metadata }) => metadata.text("user"),
  }).handle(Shop, {
    async buy(item, { transaction, idempotencyKey, metadata, error }) {
      await (transaction as PoolClient).query("INSERT INTO placed VALUES ($1)", [idempotencyKey]);
      const receipt = { id: Number(metadata.text("next-id")), cents: 999 };
      if (item === "sold out") throw error("soldOut", receipt);
      return receipt;
    },
  });
  const { port } = await server.listen({ host: "127.0.0.1" });
  const shop = createClient({ target: `127.0.0.1:${port}` }).service(Shop);
  return ({ order: { user, key, item }, nextId }) =>
    shop.buy(item, { idempotencyKey: key, metadata: { user, "next-id": String(nextId) }, timeoutMs: 120_000 }).then(
      (reply) => ({ reply }),
      ({ error, code, data, message }: RpcError) => ({ [error ?? code]: data ?? message }),
    );
}

let place: Place | undefined;
console.log("0");
for await (const line of createInterface(process.stdin)) {
  const command = JSON.parse(line) as DeployedCommand;
  place ??= await start(command);
  console.log(JSON.stringify(await place(command)));
}
process.exit();
