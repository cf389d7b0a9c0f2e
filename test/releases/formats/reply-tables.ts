import assert from "node:assert/strict";
import type { Format } from "../fixtures.ts";
import type { DeployedCommand } from "../programs/deployed.ts";
import type { Protocol } from "../programs/shop.ts";
import type { ServerCommand } from "../programs/shop-server.ts";
import type { Releases } from "../releases.ts";
import { createTable, type ReplyDatabase, type ReplyTable } from "../reply-database.ts";
import type { Servers } from "../servers.ts";
import { keys, type Shops, shopsIn } from "../shops.ts";
import type { EarlierRelease, Release } from "../sources.ts";

export const protocols: readonly Protocol[] = ["native", "grpc", "dubbo", "triple"];
const callers = ["anonymous", "authenticated", "named by callerKey"] as const;

export type Setup = Required<Pick<ServerCommand, "protocol" | "caller" | "store">>;

/** All stores get the same name and digests of a call, so only the first has each protocol with each kind of caller. */
export function setupsOf(store: Setup["store"]): readonly Setup[] {
  return protocols.flatMap((protocol, i) =>
    callers
      .filter((_, j) => store === "postgresReplyStore" || j === i % callers.length)
      .map((caller) => ({ protocol, caller, store })),
  );
}

export function nameOf({ protocol, caller }: Setup): string {
  return `${protocol}, ${caller}`;
}

/** Orders, and their results at a server whose name is `writer`. */
export function ordersOver(protocol: Protocol) {
  const requests = [
    ...keys.map((key) => ({ key })),
    { key: "declared error", item: "sold out" },
    { key: "large", item: "x".repeat(protocol === "dubbo" || protocol === "triple" ? 8000 : 100_000) },
  ];
  return requests.map((request, i) => {
    const text = `run ${i + 1} at writer`;
    const error = { code: "failed_precondition", error: "soldOut", data: { left: i + 1 }, message: text };
    const call = { protocol, scenario: "place", ...request } as const;
    return { call, result: request.key === "declared error" ? error : { text } };
  });
}

/** The keys of those orders that succeed. */
export const placedKeys: readonly string[] = [...keys, "large"].sort();

/** Empties the database. `postgresReplyStore` creates its table, and `databaseReplyStore` leaves that to its user. */
export function resetFor(store: Setup["store"], database: ReplyDatabase): Promise<void> {
  return database.reset(store === "postgresReplyStore" ? "" : createTable);
}

function tablesOf(name: string, store: Setup["store"], since: EarlierRelease): Format<Record<string, ReplyTable>> {
  const write = async (releases: Releases, release: Release, servers: Servers): Promise<Record<string, ReplyTable>> => {
    const database = await servers.database();
    await using shops = shopsIn(releases);
    const tables: Record<string, ReplyTable> = {};
    for (const setup of setupsOf(store)) {
      await resetFor(store, database);
      const target = [await shops.serve(release, { ...setup, database: database.connection, name: "writer" })];
      for (const { call, result } of ordersOver(setup.protocol)) {
        assert.deepEqual(await shops.call(release, { ...call, target }), result);
      }
      assert.deepEqual(await database.placedKeys(), placedKeys);
      tables[nameOf(setup)] = await database.dump();
    }
    return tables;
  };
  return { name, since, write };
}

/** For each store, the table after {@link ordersOver}, by the name of the setup. */
export const replyTables = {
  postgresReplyStore: tablesOf("postgres-reply-store", "postgresReplyStore", "0.2"),
  databaseReplyStore: tablesOf("database-reply-store", "databaseReplyStore", "1.4"),
  "guarded databaseReplyStore": tablesOf("guarded-reply-store", "guarded databaseReplyStore", "1.5"),
} as const;

/** An order at the program `deployed`, with the id that its first run gave it. */
export type Order = DeployedCommand["order"] & { readonly id: number };

/** A successful order and a declined one for each of two users, who use the same keys. */
export function ordersAfter(count: number): Order[] {
  return ["tea", "sold out"].flatMap((item, i) =>
    ["ada", "bob"].map((user, j) => ({ user, key: `cart-${count + 2 * i}`, item, id: count + 2 * i + j + 1 })),
  );
}

export function resultOf({ id, item }: Order): object {
  return { [item === "sold out" ? "soldOut" : "reply"]: { id, cents: 999 } };
}

export const deployedStores = ["postgresReplyStore", "databaseReplyStore"] as const;

type DeployedTables = Record<DeployedCommand["store"], ReplyTable>;

function firstOrdersIn(definition: string): Format<DeployedTables>["write"] {
  return async (releases, release, servers) => {
    const database = await servers.database();
    const tables = {} as DeployedTables;
    for (const store of deployedStores) {
      await database.reset(definition);
      const server = await releases.start(release, "deployed");
      for (const order of ordersAfter(0)) {
        const command = {
          database: database.connection,
          store,
          contract: "original",
          order,
          nextId: order.id,
        } as const;
        assert.deepEqual(await server.request(command satisfies DeployedCommand), resultOf(order));
      }
      await server.stop();
      tables[store] = await database.dump();
    }
    return tables;
  };
}

/** The table of each store after the first orders of a deployment. */
export const deployedTables: Format<DeployedTables> = {
  name: "deployed-reply-tables",
  since: "1.4",
  write: firstOrdersIn(createTable),
};

/** The same, with a column `call` that is too narrow for schemas. Later releases refuse such a table. */
export const narrowTables: Format<DeployedTables> = {
  name: "narrow-reply-tables",
  since: "1.10",
  until: "1.10",
  write: firstOrdersIn(createTable.replace("call text", "call varchar(191)")),
};

/** The step keys that servers of a release derive, for each kind of caller and each idempotency key. */
export async function stepKeysOf(shops: Shops, release: Release, protocol: Protocol): Promise<string[]> {
  const derived: string[] = [];
  for (const caller of callers) {
    const target = [await shops.serve(release, { protocol, caller })];
    const call = { protocol, scenario: "place", item: "step key", target } as const;
    for (const key of keys) {
      const reply = (await shops.call(release, { ...call, key })) as { readonly text: string };
      assert.match(reply.text, /^[\da-f]{64}$/u, JSON.stringify(reply));
      derived.push(reply.text);
    }
  }
  return derived;
}

/** The step keys by protocol. */
export const stepKeys: Format<Record<string, readonly string[]>> = {
  name: "step-keys",
  since: "1.4",
  async write(releases, release) {
    await using shops = shopsIn(releases);
    const derived: Record<string, readonly string[]> = {};
    for (const protocol of protocols) derived[protocol] = await stepKeysOf(shops, release, protocol);
    return derived;
  },
};

export const formats = [...Object.values(replyTables), deployedTables, narrowTables, stepKeys];
