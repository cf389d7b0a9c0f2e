import type { CallOptions, Client, DeclaredError, RpcError, Service } from "@pipit/core";
import { assertContract, assertHas, checkOptions, type OptionNames } from "@pipit/core/internal";
import { type MethodQueries, methodQueries, type QueryKey } from "./method-queries.ts";
import { type StreamQueries, streamQueries } from "./stream-queries.ts";

/** Options of {@link createQueries}. */
export interface QueriesOptions {
  /** The first element of every key. Separates the caches of two clients of one service. Default: none. */
  readonly keyPrefix?: string | undefined;
}

/** The names of the methods of the given kinds. */
type NameOf<S extends Service, Kind> = {
  [N in keyof S["methods"]]: S["methods"][N]["kind"] extends Kind ? N : never;
}[keyof S["methods"]];

/** Any client of the service, whichever call options it takes. */
type UnaryClient<S extends Service> = {
  readonly [N in NameOf<S, "unary" | "oneway">]: Client<S>[N] extends (
    request: infer Req,
    options?: CallOptions,
  ) => infer Result
    ? (request: Req, options?: never) => Result
    : never;
};

type QueriesOf<Call, Errors> = Call extends (request: infer Req, options?: infer Options) => Promise<infer Res>
  ? MethodQueries<Req, Res, DeclaredError<Errors> | RpcError<undefined>, Omit<NonNullable<Options>, "signal">>
  : never;

type StreamQueriesOf<Call, Errors> = Call extends (
  request: infer Req,
  options?: infer Options,
) => AsyncIterable<infer Item>
  ? StreamQueries<Req, Item, DeclaredError<Errors> | RpcError<undefined>, Omit<NonNullable<Options>, "signal">>
  : never;

/** The result of {@link createQueries} for the service `S` and its client `C`. */
export type Queries<S extends Service, C = Client<S>> = {
  readonly [N in NameOf<S, "unary" | "oneway" | "server_stream"> &
    keyof C]: S["methods"][N]["kind"] extends "server_stream"
    ? StreamQueriesOf<C[N], S["methods"][N]["errors"]>
    : QueriesOf<C[N], S["methods"][N]["errors"]>;
} & {
  /** A filter that matches all queries and mutations of the service. */
  queryKey(): QueryKey;
};

/**
 * Creates TanStack Query options for each unary, one-way and server-streaming method of a service. They are plain
 * objects, for React, Vue, Svelte and the other adapters. Keys do not depend on the client, so a server can prefetch
 * with another one.
 *
 * @param client a fetch client, or the result of `client.service(contract)`
 * @example
 * const queries = createQueries(Shop, createFetchClient(Shop, { url: "/rpc" }));
 * const { data, error } = useQuery(queries.price.queryOptions({ sku: "tea" }));
 * await queryClient.invalidateQueries({ queryKey: queries.price.queryKey() });
 * @throws TypeError if the client lacks a unary or one-way method of the contract, or for an unknown option
 */
export function createQueries<S extends Service, C extends UnaryClient<S>>(
  contract: S,
  client: C,
  options: QueriesOptions = {},
): Queries<S, C> {
  assertContract(contract);
  checkOptions("createQueries", options, { keyPrefix: 1 } satisfies OptionNames<QueriesOptions>);
  const serviceKey = options.keyPrefix === undefined ? [contract.name] : [options.keyPrefix, contract.name];
  const calls = client as unknown as Record<string, (request: unknown, options?: object) => unknown>;
  const queryKey = (): QueryKey => [...serviceKey];
  const queries: Record<string, object> = { queryKey };
  for (const [name, method] of Object.entries(contract.methods)) {
    if (method.kind === "client_stream" || method.kind === "bidi") continue;
    // A test's client may omit the streams.
    if (method.kind === "server_stream" && calls[name] === undefined) continue;
    assertHas(name, "client", `a client of ${contract.name} with the method ${name}`, client);
    const methodKey = [...serviceKey, name];
    // The method is looked up for each call, since a test may replace it.
    const ofMethod =
      method.kind === "server_stream"
        ? streamQueries(method, methodKey, (...args) => calls[name]?.(...args) as AsyncIterable<unknown>)
        : methodQueries(method, methodKey, async (...args) => calls[name]?.(...args));
    queries[name] = name === "queryKey" ? Object.assign(queryKey, ofMethod) : ofMethod;
  }
  return queries as Queries<S, C>;
}
