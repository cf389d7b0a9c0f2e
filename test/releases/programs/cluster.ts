// One process of a shop that finds its peers through gossip: a caller, a gateway or a backend. Its argument is
// `ClusterSettings` as JSON. It prints its gossip address when it is ready. A caller then places orders without pause.
import { createInterface } from "node:readline";
import { setTimeout } from "node:timers/promises";
import { Pool, type PoolClient, type PoolConfig } from "pg";
import {
  createClient,
  createServer,
  forward,
  gossipRegistry,
  type ReplyStore,
  type RpcError,
  type Server,
  service,
  shutdownOnSignals,
  tcp,
  unary,
} from "pipit";
import { roundRobin } from "pipit/balancer";
import { string, struct, u32 } from "pipit/codec";
import { postgresReplyStore } from "pipit/server/postgres";

export type Role = "backend" | "gateway" | "caller";

export interface ClusterSettings {
  readonly role: Role;
  readonly name: string;
  readonly seeds: readonly string[];
  /** Has the table `orders`. */
  readonly database: PoolConfig;
}

/** A caller answers each command with the `Outcome[]` of the calls that have ended since the last one. */
export type ClusterCommand =
  | { readonly type: "report" }
  /** Sends earlier orders again, and waits for their replies. */
  | { readonly type: "repeat"; readonly orders: readonly Order[] }
  /** Places no further order, and waits for the running calls. */
  | { readonly type: "finish" };

export interface Order {
  readonly user: string;
  /** Several users have each key. */
  readonly key: string;
  readonly item: string;
}

export interface Receipt {
  readonly id: number;
  readonly owner: string;
  readonly item: string;
  /** The processes through which the order was saved. */
  readonly gateway: string;
  readonly backend: string;
}

export interface Outcome {
  readonly caller: string;
  readonly order: Order;
  readonly receipt?: Receipt;
  readonly failure?: string;
}

const Shop = service("cluster.Shop", {
  buy: unary(string, struct({ id: u32, owner: string, item: string, gateway: string, backend: string }), {
    idempotency: "once",
  }),
});

/** Replaces each time limit, so that no call fails because the machine is slow. */
const hourMs = 3_600_000;
const { role, name, seeds, database } = JSON.parse(process.argv[2] ?? "") as ClusterSettings;

const transport = tcp({ limits: { handshakeTimeoutMs: hourMs, keepaliveTimeoutMs: hourMs } });
const registry = gossipRegistry({
  id: name,
  seeds,
  keys: [new Uint8Array(32).fill(1)],
  joinTimeoutMs: hourMs,
  // Only a closed port fails a probe.
  timing: { probeTimeoutMs: hourMs, frozenTimeoutMs: hourMs },
});

function clientOf(wanted: Role) {
  return createClient({
    target: { registry, filter: ({ metadata }) => metadata["role"] === wanted },
    balancer: roundRobin,
    transport,
    connection: { connectTimeoutMs: hourMs },
    // A killed server fails all its calls at once, whatever their rate was.
    retry: { sharedReplyStore: true, budget: { perSecond: 1_000 } },
    defaults: { timeoutMs: hourMs, waitForReady: true },
  });
}

function createShopServer(replyStore?: ReplyStore): Server {
  return createServer({ registry, metadata: { role }, identify: ({ metadata }) => metadata.text("user"), replyStore });
}

async function serve(server: Server, close: () => Promise<unknown>): Promise<void> {
  await server.listen({ transport });
  shutdownOnSignals(server, { graceMs: hourMs, onClosed: () => Promise.all([close(), registry.close()]) });
}

function startBackend(): Promise<void> {
  const pool = new Pool({ ...database, max: 20 });
  const server = createShopServer(postgresReplyStore(pool, { ttlMs: 24 * hourMs })).handle(Shop, {
    async buy(item, { transaction, metadata }) {
      const { rows } = await (transaction as PoolClient).query<Receipt>(
        "INSERT INTO orders (owner, item, gateway, backend) VALUES ($1, $2, $3, $4) RETURNING *",
        [metadata.text("user"), item, metadata.text("gateway"), name],
      );
      // A duplicate or a signal now tends to arrive between the write and its commit.
      await setTimeout(50);
      return rows[0] as Receipt;
    },
  });
  return serve(server, () => pool.end());
}

function startGateway(): Promise<void> {
  const backends = clientOf("backend");
  const handlers = forward(backends, Shop, {
    metadata: ({ metadata }) => ({ user: metadata.text("user"), gateway: name }),
  });
  return serve(createShopServer().handle(Shop, handlers), () => backends.close());
}

async function runCaller(): Promise<void> {
  const gateways = clientOf("gateway");
  const outcomes: Outcome[] = [];
  const finishing = new AbortController();

  async function place(order: Order): Promise<void> {
    const options = { idempotencyKey: order.key, metadata: { user: order.user } };
    const result = await gateways.call(Shop.methods.buy, order.item, options).then(
      (receipt) => ({ receipt }),
      ({ code, message }: RpcError) => ({ failure: `${code}: ${message}` }),
    );
    outcomes.push({ caller: name, order, ...result });
  }

  async function keepOrdering(user: string): Promise<void> {
    for (let count = 1; !finishing.signal.aborted; count++) {
      const order = { user, key: `${name}-${count}`, item: `item ${count} of ${user} at ${name}` };
      // Every third order is a double click, whose calls take different routes.
      await Promise.all((count % 3 === 0 ? [order, order] : [order]).map(place));
    }
  }

  const ordering = Promise.all(["ada", "bob", "eve", "kim"].map(keepOrdering));
  for await (const line of createInterface(process.stdin)) {
    const command = JSON.parse(line) as ClusterCommand;
    if (command.type === "repeat") for (const order of command.orders) await place(order);
    if (command.type === "finish") {
      finishing.abort();
      await ordering;
      await Promise.all([gateways.close(), registry.close()]);
    }
    console.log(JSON.stringify(outcomes.splice(0)));
  }
}

const { host, port } = await registry.open();
if (role === "backend") await startBackend();
if (role === "gateway") await startGateway();
console.log(JSON.stringify(`${host}:${port}`));
if (role === "caller") await runCaller();
