import {
  bool,
  createClient,
  createServer,
  type HandlerFailure,
  isRpcError,
  type PipitClient,
  type Registry,
  type Server,
  service,
  struct,
  type Target,
  uint,
  unary,
} from "pipit";
import { Network, type NetworkSettings } from "./network.ts";
import { followParent, notifyParent, stopWhenAsked } from "./parent.ts";

/** A frozen or partitioned node keeps its sockets open, so only missing replies show it. */
const keepalive = { keepaliveMs: 1000, keepaliveTimeoutMs: 1500 };

/** How long running calls may take when the node is asked to stop, in milliseconds. */
const graceMs = 1000;

/** Settings of every node, passed as JSON in its first argument. */
export interface NodeSettings extends NetworkSettings {
  /** For its files. All nodes have the same. */
  readonly folder: string;
  /** Where it serves users, on loopback; 0 chooses a free port. */
  readonly port: number;
}

/** Served to whoever watches and breaks the nodes. */
export const Wire = service("nodes.Wire", {
  /** Partitions the node from the others, or connects it again. Its users still reach it. */
  cut: unary(struct({ off: bool }), struct({}), { idempotency: "idempotent", timeoutMs: 2000 }),
  /** How many nodes it finds, itself included. */
  found: unary(struct({}), struct({ count: uint }), { idempotency: "safe" }),
});

/** Begins or ends a node's partition. The call is critical, so that an overloaded node runs it before its users' calls. */
export async function setPartitioned(node: PipitClient, isPartitioned: boolean): Promise<void> {
  await node.service(Wire).cut({ off: isPartitioned }, { waitForReady: true, criticality: "critical" });
}

/** What is special about a node. */
export interface NodeDefinition {
  /** Adds what the other nodes call. */
  servePeers(server: Server): void;
  /** Adds what users call. */
  serveUsers(server: Server): void;
  /** Called when both are served. */
  start(): void;
  /** Called when they no longer are. */
  stop(): Promise<void>;
}

/** How a node reaches the others. */
export interface Others {
  readonly registry: Registry;
  /** Finds them in the registry. */
  readonly client: PipitClient;
  /** Calls the one at this address. */
  readonly connect: (address: string) => PipitClient;
}

/**
 * The common part of all nodes: joins the cluster, serves, tells the parent where, and stops in order.
 */
export async function runNode<S extends NodeSettings>(
  setUp: (settings: S, others: Others) => NodeDefinition | Promise<NodeDefinition>,
): Promise<void> {
  const settings = JSON.parse(process.argv[2] ?? "") as S;
  const { id, port } = settings;
  followParent();
  const network = new Network(settings);
  const { registry, transport } = network;
  const connect = (target: Target): PipitClient => createClient({ target, transport, limits: keepalive });
  const client = connect({ registry });
  try {
    const node = await setUp(settings, { registry, client, connect });
    const peers = createServer({ id, registry, onError: logUnlessOutage });
    const users = createServer({ id, onError: logUnlessOutage });
    node.servePeers(peers);
    node.serveUsers(users);
    users.handle(Wire, {
      cut: async ({ off }) => {
        await (off ? network.partition() : network.recover());
        return {};
      },
      async found() {
        const lists = await Promise.all(registry.services().map((name) => registry.list(name)));
        return { count: lists.length === 0 ? 0 : Math.min(...lists.map(({ instances }) => instances.length)) };
      },
    });
    stopWhenAsked(id, async () => {
      await Promise.all([users.close({ graceMs }), peers.close({ graceMs })]);
      await node.stop();
      await client.close({ graceMs: 0 });
      await registry.destroy();
    });
    await peers.listen({ transport });
    const address = await users.listen({ port });
    node.start();
    notifyParent({ type: "ready", url: `${address.host}:${address.port}` });
  } catch (error) {
    // Where a name has several addresses and all refuse, there is only a code.
    const { message, code } = error as NodeJS.ErrnoException;
    notifyParent({ type: "failed", reason: message || (code ?? "unknown error") });
    process.exit(1);
  }
}

/** While a database is down, every read fails, and the cache's page makes up to 150 a second. The page shows that. */
function logUnlessOutage(error: unknown, { method, id }: HandlerFailure): void {
  if (isRpcError(error) && error.code === "unavailable") return;
  console.error(
    `Handler of ${method.service}/${method.name} failed, id ${id}\n`,
    error instanceof Error ? error.stack : error,
  );
}
