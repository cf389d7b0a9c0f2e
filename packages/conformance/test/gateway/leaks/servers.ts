import { once } from "node:events";
import { createServer as createHttp1Server } from "node:http";
import { createServer as createHttp2Server } from "node:http2";
import type { AddressInfo } from "node:net";
import type { TestContext } from "node:test";
import { type Context, createClient, createServer, forward, type PipitClient, type Server, type Service } from "pipit";
import { createLocalClient, httpHandler } from "pipit/http";
import { createFetchClient } from "pipit/http/client";
import { serviceOf, stubOf } from "../../same-result/deployment.ts";
import type { ForwardingRoute, Route } from "../../same-result/routes.ts";
import { grpcWebClient, plainJsonClient } from "../../same-result/third-party-clients.ts";
import { tapTcp, tapUdp } from "../../same-result/wiretap.ts";
import type { Untyped } from "../../support/random-schemas.ts";
import { allowsTwoContracts, privateContracts, publicContracts } from "./contracts.ts";
import { kinds } from "./kinds.ts";
import { mountable } from "../../support/mountable.ts";

/** What the backend or its proxy sends next. */
export interface Script {
  kind: string;
  marker: string;
}

/** A server whose output is recorded. */
export interface Tapped {
  readonly port: number;
  /** The bytes that the server has sent. */
  readonly sent: Buffer[];
}

const host = "127.0.0.1";
const timeoutMs = 120_000;

/** Starts a backend whose handlers follow the script. */
export async function startBackend(t: TestContext, route: Route, script: Script): Promise<Tapped> {
  function get(_: unknown, context: Context): object {
    const result = kinds.handler[script.kind]?.send(script.marker, context);
    if (result instanceof Error) throw result;
    return { text: "", secret: "", ...result };
  }
  const watch = (request: unknown, context: Context): object[] => [get(request, context)];
  const handlers = route.encoding === "thrift" ? { get } : { get, watch };
  const contracts = allowsTwoContracts(route) ? privateContracts : publicContracts;
  const server = createServer({ onError() {} }).handle(serviceOf(route, contracts), handlers as never);
  t.after(() => server.close({ graceMs: 0 }));
  return tap(t, route, await server.listen({ host, transport: route.server(contracts) }));
}

/** Starts a proxy that answers each request with the script's page. */
export async function startProxy(t: TestContext, script: Script, isHttp2: boolean): Promise<Tapped> {
  const server = isHttp2 ? createHttp2Server() : createHttp1Server();
  const sent: Buffer[] = [];
  server.on("request", (request: Untyped, response: Untyped) => {
    const page = kinds.proxy[script.kind]?.page(script.marker);
    // A wiretap would miss a body that the gateway does not wait for, and headers with Huffman codes.
    sent.push(Buffer.from(JSON.stringify(page)));
    request.resume();
    response.writeHead(page?.status, page?.headers).end(page?.body);
  });
  await once(server.listen(0, host), "listening");
  t.after(() => void server.close());
  return { port: (server.address() as AddressInfo).port, sent };
}

/** Starts a gateway to `backend`. Returns a caller's client, and the bytes that the gateway has sent to it. */
export async function startGateway(
  t: TestContext,
  route: ForwardingRoute,
  backend: Tapped,
  replyMetadata: readonly string[] | undefined,
): Promise<{ readonly api: Untyped; readonly sent: Buffer[] }> {
  const contract = serviceOf(route, publicContracts);
  const toBackend = route.back.client === "fetch" ? fetchClient(contract, backend) : fullClient(t, route.back, backend);
  const gateway = createServer(mountable({ onError() {} }));
  gateway.handle(contract, forward(toBackend, contract, { replyMetadata }) as never);
  t.after(() => gateway.close({ graceMs: 0 }));
  if (route.client === "local") return localCaller(contract, gateway);

  const tapped = await tap(t, route, await gateway.listen({ host, transport: route.server(publicContracts) }));
  const url = `http://${host}:${tapped.port}`;
  function connect(): unknown {
    if (route.client === "fetch") return fetchClient(contract, tapped);
    if (route.client === "plain JSON") return stubOf(contract, plainJsonClient(url));
    if (route.client === "gRPC-Web") return stubOf(contract, grpcWebClient(url, publicContracts.proto.idl));
    return fullClient(t, route, tapped).service(contract);
  }
  return { api: connect(), sent: tapped.sent };
}

function localCaller(contract: Service, gateway: Server): { api: Untyped; sent: Buffer[] } {
  const handler = httpHandler(gateway);
  const sent: Buffer[] = [];
  async function fetch(request: Request): Promise<Response> {
    const response = await handler.fetch(request);
    const body = Buffer.from(await response.arrayBuffer());
    sent.push(Buffer.from([...response.headers].join("\n")), body);
    return new Response(body, response);
  }
  return { api: createLocalClient(contract, { fetch }, { timeoutMs }), sent };
}

function fetchClient(contract: Service, { port }: Tapped): Untyped {
  return createFetchClient(contract, { url: `http://${host}:${port}`, timeoutMs });
}

function fullClient(t: TestContext, { client, server, scheme }: Route, { port }: Tapped): PipitClient {
  const created = createClient({
    target: `${scheme ?? ""}${host}:${port}`,
    transport: (typeof client === "function" ? client : server)(publicContracts),
    defaults: { timeoutMs },
    retry: { maxAttempts: 1 },
  });
  t.after(() => created.close({ graceMs: 0 }));
  return created;
}

async function tap(t: TestContext, { name }: Route, { port }: { port: number }): Promise<Tapped> {
  const sent: Buffer[] = [];
  const wiretap = await (name === "UDP" ? tapUdp : tapTcp)(port, { toServer: [], toClient: sent });
  t.after(() => wiretap.close());
  return { port: wiretap.port, sent };
}
