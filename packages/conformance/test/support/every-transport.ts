import { tcpStreams } from "@pipit/transport-tcp";
import {
  createClient,
  createServer,
  memoryReplyStore,
  type PipitClient,
  type ServerOptions,
  type Service,
  tcp,
} from "pipit";
import { http } from "pipit/http";
import { createFetchClient } from "pipit/http/client";
import { udp } from "pipit/transport-udp";
import { isSample } from "../../../../tooling/sample.ts";
import { webSocketOver } from "./web-socket-client.ts";

/** A service, and how it is served. */
export interface Setup {
  readonly contract: Service;
  /** Default: `contract`. */
  readonly clientContract?: Service;
  readonly handlers: object;
  readonly options?: ServerOptions;
}

/** The methods of a contract that is made at run time. */
export type Caller = Readonly<Record<string, (request?: unknown, options?: object) => never>>;

/** Whether a transport of {@link overEveryTransport} sends JSON. */
export function isJson(transport: string): boolean {
  return transport === "http()" || transport === "fetch";
}

/** Copies a value without its `undefined` properties, at any depth. */
export function withoutUndefined(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(withoutUndefined);
  if (value instanceof Set) return new Set([...value].map(withoutUndefined));
  if (value instanceof Map) return new Map([...value].map(withoutUndefined) as [unknown, unknown][]);
  if (Object.prototype.toString.call(value) !== "[object Object]") return value;
  const entries = Object.entries(value as object).filter(([, member]) => member !== undefined);
  return Object.fromEntries(entries.map(([key, member]) => [key, withoutUndefined(member)]));
}

const host = "127.0.0.1";

/**
 * Serves a contract on real sockets, and runs `use` with each of Pipit's clients that carry JavaScript values. A sample
 * takes one client for each encoding: the native one, and the fetch client.
 */
export async function overEveryTransport(
  { contract, clientContract = contract, handlers, options }: Setup,
  use: (client: Caller, transport: string, url: string) => Promise<void>,
): Promise<void> {
  const server = createServer({ replyStore: memoryReplyStore(), onError() {}, ...options }).handle(
    contract,
    handlers as never,
  );
  const target = `${host}:${(await server.listen({ host, transport: [tcp(), http({ webSocket: true })] })).port}`;
  const url = `http://${target}`;
  const clients: Record<string, PipitClient> = { native: createClient({ target }) };
  if (!isSample) {
    const datagrams = { maxDatagramBytes: 16_000 };
    const udpTarget = `${host}:${(await server.listen({ host, transport: udp(datagrams) })).port}`;
    clients["UDP"] = createClient({ target: udpTarget, transport: udp(datagrams) });
    clients["WebSocket"] = createClient({ target: `ws://${target}`, transport: webSocketOver(tcpStreams()) });
    clients["http()"] = createClient({ target: url, transport: http() });
  }
  try {
    for (const [name, client] of Object.entries(clients)) await use(client.service(clientContract) as never, name, url);
    await use(createFetchClient(clientContract, { url }) as never, "fetch", url);
  } finally {
    await Promise.all(Object.values(clients).map((client) => client.close()));
    await server.close();
  }
}
