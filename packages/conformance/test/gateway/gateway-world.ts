import {
  type Context,
  createClient,
  forward,
  type IdentifyRequest,
  isRpcError,
  Metadata,
  type PipitClient,
  type Server,
  type ServerOptions,
  type Service,
  type Transport,
} from "pipit";
import { seededRandom } from "@pipit/simulation";
import type { World } from "../support/world.ts";
import { hops } from "./hops.ts";
import { forwardOverFetch, replaceSystemClock } from "./over-fetch.ts";
import { backHopOf, type GatewayRoute } from "./routes.ts";
import { mountable } from "../support/mountable.ts";

type User = string | { readonly id: string | number | bigint };

/** Stands for a list of all names, since the tests choose those of their reply metadata at run time. */
class EveryName extends Array<string> {
  override includes(): boolean {
    return true;
  }
}

/** A gateway and its only backend, which a test takes for one server. */
interface Pair {
  readonly gateway: Server;
  /** Lets the backend listen, and the gateway forward to it. */
  connect(): Promise<void>;
}

/**
 * Puts a gateway before each server of a world. The test's handlers and interceptors run in the backend. Its clients,
 * and the faults of their connections, reach only the gateway.
 */
export function gatewayWorld(route: GatewayRoute): World {
  const front = hops[route.front].front();
  const back = hops[backHopOf(route)].back(front.clock);
  const hasMetadata = !hops[backHopOf(route)].cannot.includes("metadata");
  // Names the user whom the gateway has identified. On a WebSocket, `identify` gets only a call's credentials.
  const userHeader = route.back === "websocket" ? "cookie" : "x-gateway-user";
  const restoreClock = route.back === "fetch" ? replaceSystemClock(front.clock) : undefined;
  const pairs = new Map<Server, Pair>();
  const clients: PipitClient[] = [];

  function createPair(options: ServerOptions = {}): Server {
    const users = new Map<string | undefined, User>();
    const namedUser = (request: IdentifyRequest): User | undefined => users.get(request.metadata.text(userHeader));
    const ofBackend = backendOptions(options, hasMetadata ? options.identify && namedUser : undefined);
    const backend = front.server(route.back === "fetch" ? mountable({ clock: front.clock, ...ofBackend }) : ofBackend);
    const gateway = front.server(gatewayOptions(options));
    const contracts: Service[] = [];
    let client: PipitClient | undefined;

    /** Passes on all of the caller's metadata, which only a test may do. */
    function metadata({ metadata: received, user }: Context): Metadata {
      const sent = new Metadata(hasMetadata ? received : {});
      if (user === undefined || !hasMetadata) return sent;
      const id = typeof user === "string" ? user : String((user as { id: number }).id);
      users.set(id, user as User);
      return sent.set(userHeader, id);
    }

    async function connect(): Promise<void> {
      if (client !== undefined) return;
      const { host, port } = await front.run(backend.listen({ transport: back.server }));
      client = backendClient(`${host}:${port}`, back.client, options);
      forwardNewContracts();
    }

    function forwardNewContracts(): void {
      if (client === undefined) return;
      for (const contract of contracts.splice(0)) {
        const passing = { metadata, replyMetadata: new EveryName() };
        const overFetch = route.back === "fetch" && forwardOverFetch(backend, contract, passing);
        gateway.handle(contract, { ...forward(client, contract, passing), ...overFetch });
      }
    }

    const server: Server = {
      id: gateway.id,
      handle(contract, implementation, handleOptions) {
        backend.handle<typeof contract, unknown>(contract, implementation, handleOptions);
        contracts.push(implementedPart(contract, implementation));
        forwardNewContracts();
        return server;
      },
      use(interceptor) {
        backend.use(interceptor);
        return this;
      },
      listen: (listenOptions) => gateway.listen(listenOptions),
      attach: (open, protocol) => gateway.attach(open, protocol),
      drain: () => gateway.drain(),
      // In the order of a deployment, so that the backend serves all calls that the gateway has accepted.
      async close(closeOptions) {
        await gateway.close(closeOptions);
        await client?.close(closeOptions);
        await backend.close(closeOptions);
      },
      stats() {
        const [atGateway, atBackend] = [gateway.stats(), backend.stats()];
        const { state, addresses, connections } = atGateway;
        // A call that waits for `identify` is only in the gateway.
        const { inFlight } = options.identify === undefined ? atBackend : atGateway;
        return { ...atBackend, state, addresses, connections, inFlight };
      },
      [Symbol.asyncDispose]: () => server.close(),
    };
    pairs.set(server, { gateway, connect });
    return server;
  }

  function backendClient(target: string, transport: Transport, { limits }: ServerOptions): PipitClient {
    const client = createClient({
      target,
      transport,
      clock: front.clock,
      random: seededRandom(900 + clients.length),
      retry: { sharedReplyStore: true, maxAttempts: route.gatewayRetries ? undefined : 1 },
      limits: { maxMetadataBytes: limits?.maxMetadataBytes },
    });
    clients.push(client);
    return client;
  }

  return {
    ...front,
    hasGateways: true,
    server: createPair,
    async listen(server, port) {
      const { gateway, connect } = pairs.get(server) as Pair;
      await connect();
      return front.listen(gateway, port);
    },
    async end() {
      await front.run(Promise.all(clients.map((client) => client.close({ graceMs: 0 }))));
      await front.end().finally(restoreClock);
    },
  };
}

/** Callers find the gateway, connect to it and log in at it. */
function gatewayOptions(options: ServerOptions): ServerOptions {
  const { id, registry, tag, maxConnections, limits, authenticate, callerKey, identify, publicMethods, strict } =
    options;
  return {
    strict,
    id,
    registry,
    tag,
    maxConnections,
    limits,
    authenticate,
    callerKey,
    identify,
    publicMethods,
    observer: { unknownMethod: (call) => options.observer?.unknownMethod?.(call) },
    onError(error, failure) {
      // The backend has logged its own faults.
      if (!isRpcError(error) || error.record === undefined) options.onError?.(error, failure);
    },
  };
}

/** The backend admits and runs the calls. */
function backendOptions(options: ServerOptions, identify: ServerOptions["identify"]): ServerOptions {
  // Both servers are in one process, where the gateway's messages would use up the backend's share.
  const { maxProcessUnreadBytes: _unread, maxProcessReassemblyBytes: _reassembly, ...limits } = options.limits ?? {};
  return {
    ...options,
    registry: undefined,
    maxConnections: undefined,
    authenticate: undefined,
    // The gateway has scoped the keys by that name.
    ...(options.callerKey && { callerKey: () => "" }),
    identify,
    publicMethods: identify && options.publicMethods,
    limits,
  };
}

/** Tests implement only the methods that they call. The gateway serves the same. */
function implementedPart(contract: Service, implementation: object): Service {
  const methods = Object.entries(contract.methods).filter(([name]) => name in implementation);
  return { ...contract, methods: Object.fromEntries(methods) };
}
