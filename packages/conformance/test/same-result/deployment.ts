import {
  type ClientOptions,
  createClient,
  createServer,
  forward,
  memoryReplyStore,
  type PipitClient,
  type ReplyStore,
  type Server,
  type Service,
} from "pipit";
import { createLocalClient, httpHandler } from "pipit/http";
import { createFetchClient } from "pipit/http/client";
import type { Untyped } from "../support/random-schemas.ts";
import type { Contracts } from "./contracts.ts";
import { hopsOf, type Route } from "./routes.ts";
import { grpcWebClient, plainJsonClient, type Send } from "./third-party-clients.ts";
import { type Traffic, tapTcp, tapUdp } from "./wiretap.ts";
import { mountable } from "../support/mountable.ts";

/** The message size limits of both ends. Default: Pipit's. */
export interface SizeLimits {
  readonly client?: ClientOptions["limits"];
  readonly server?: ClientOptions["limits"];
}

/** A handler of any kind of method. */
export type Handler = (request: Untyped, context: Untyped) => unknown;

/** A server and a client, with a wiretap between them. */
export interface Deployment {
  /** The route's client. */
  readonly api: Untyped;
  /** A client of the native protocol to the same server, without the wiretap. */
  readonly nativeApi: Untyped;
  readonly traffic: Traffic;
  /** The replies, and the data of errors, that the reply store was given. */
  readonly stored: Buffer[];
  /** The handlers by method name, which each case sets. */
  readonly handlers: Map<string, Handler>;
  close(): Promise<void>;
}

const host = "127.0.0.1";
const retry = { baseMs: 1, maxMs: 5 };

/** The service that a route can carry. */
export function serviceOf(route: Route, contracts: Contracts): Service {
  const hasThrift = hopsOf(route).some(({ encoding }) => encoding === "thrift");
  return (hasThrift ? contracts.thrift : contracts.proto).service;
}

/** Serves the contracts over a route. Behind a gateway, the server's limits are those of the backend. */
export async function deploy(route: Route, contracts: Contracts, limits: SizeLimits = {}): Promise<Deployment> {
  const service = serviceOf(route, contracts);
  const handlers = new Map<string, Handler>();
  const forwarders: Untyped = {};
  for (const name of Object.keys(service.methods))
    forwarders[name] = (request: unknown, context: unknown) => handlers.get(name)?.(request, context);
  const stored: Buffer[] = [];
  const backend = createServer(
    mountable({ limits: limits.server, replyStore: recordingStore(stored), onError() {} }),
  ).handle(service, forwarders);
  const clients: PipitClient[] = [];
  const server = route.back === undefined ? backend : await startGateway(route.back);

  const traffic: Traffic = { toServer: [], toClient: [] };
  const { port } = await server.listen({ host, transport: route.server(contracts) });
  const tap = await (route.name === "UDP" ? tapUdp : tapTcp)(port, traffic);
  const url = `http://${host}:${tap.port}`;
  const { port: nativePort } = await server.listen({ host });
  const nativeClient = createClient({ target: `${host}:${nativePort}`, limits: limits.client });
  clients.push(nativeClient);

  async function startGateway(back: Route): Promise<Server> {
    const { client = back.server, scheme = "" } = back;
    const address = await backend.listen({ host, transport: back.server(contracts) });
    if (client === "fetch") {
      const methods = Object.entries(service.methods).filter(([, { kind }]) => kind !== "client_stream");
      const part = { ...service, methods: Object.fromEntries(methods) };
      const options = { url: `http://${host}:${address.port}`, retry: { sharedReplyStore: true } };
      return createServer(mountable({ onError() {} })).handle(
        part,
        forward(createFetchClient(part, options), part) as never,
      );
    }
    if (typeof client === "string") throw new TypeError(`A gateway cannot forward over ${back.name}`);
    const created = createClient({
      target: `${scheme}${host}:${address.port}`,
      transport: client(contracts),
      retry: { ...retry, sharedReplyStore: true },
    });
    clients.push(created);
    return createServer(mountable({ onError() {} })).handle(service, forward(created, service) as never);
  }

  function connect(): unknown {
    const { client = route.server, scheme = "" } = route;
    if (client === "fetch") return createFetchClient(service, { url });
    if (client === "local") return createLocalClient(service, httpHandler(server));
    if (client === "plain JSON") return stubOf(service, plainJsonClient(url));
    if (client === "gRPC-Web") return stubOf(service, grpcWebClient(url, contracts.proto.idl));
    const target = `${scheme}${host}:${tap.port}`;
    const created = createClient({ target, transport: client(contracts), limits: limits.client, retry });
    clients.push(created);
    return created.service(service);
  }

  return {
    api: connect(),
    nativeApi: nativeClient.service(service),
    traffic,
    stored,
    handlers,
    async close() {
      await Promise.all(clients.map((client) => client.close()));
      await server.close({ graceMs: 0 });
      await backend.close({ graceMs: 0 });
      tap.close();
    },
  };
}

/** A memory store that also appends what it stores to `stored`. */
function recordingStore(stored: Buffer[]): ReplyStore {
  const store = memoryReplyStore();
  return {
    async claim(request) {
      const claim = await store.claim(request);
      if (claim.type !== "claimed") return claim;
      return {
        type: "claimed",
        release: () => claim.release?.(),
        commit(reply, thrown) {
          stored.push(Buffer.from((reply.type === "reply" ? reply.bytes : reply.data) ?? []));
          return claim.commit(reply, thrown);
        },
      };
    },
  };
}

/** Gives a third-party client the methods of a service. */
export function stubOf(service: Service, send: Send): object {
  const methods = Object.values(service.methods).map((method) => [
    method.name,
    (request: unknown, { idempotencyKey }: { idempotencyKey?: string } = {}) =>
      send(method, request, idempotencyKey === undefined ? {} : { "pipit-key": idempotencyKey }),
  ]);
  return Object.fromEntries(methods);
}
