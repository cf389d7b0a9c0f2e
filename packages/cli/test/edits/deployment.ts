/** Real servers and clients for both versions of some trials, on loopback sockets. */
import type { Service, Transport } from "@pipit/core";
import { createClient, createServer, forward, isRpcError, type PipitClient, RpcError, type Server, tcp } from "pipit";
import { grpc } from "pipit/grpc";
import { http } from "pipit/http";
import { createFetchClient } from "pipit/http/client";
import { parseProto } from "pipit/protobuf";
import { memoryReplyStore } from "pipit/server";
import { parseThrift, thrift } from "pipit/thrift";
import type { Trial, Version } from "./verdict.ts";

export const routes = ["native", "http", "forward", "grpc", "thrift"] as const;
export type Route = (typeof routes)[number];

/** The way that a call takes, and the versions at its two ends. */
export interface Link {
  readonly route: Route;
  readonly client: Version;
  readonly server: Version;
}

/** The value that the reader of the edited message got, or why the call failed. */
export type Outcome = { readonly got: unknown } | { readonly failure: string };

interface Api {
  run(request: unknown, options: { timeoutMs: number }): Promise<unknown> & AsyncIterable<unknown>;
}

/** Starts each server and client when a call first needs it. Trials may run concurrently, with one call each. */
export class Deployment implements AsyncDisposable {
  readonly #trials: readonly Trial[];
  readonly #servers = new Map<string, Promise<{ server: Server; target: string }>>();
  readonly #clients = new Map<string, PipitClient>();
  readonly #apis = new Map<string, Promise<Api>>();
  /** What each trial's handler sends, and the request that it last got. */
  readonly #replies = new Map<Trial, unknown>();
  readonly #requests = new Map<Trial, unknown>();
  /** The errors that servers withheld from their callers, by error id. */
  readonly #causes = new Map<string, unknown>();

  constructor(trials: readonly Trial[]) {
    this.#trials = trials;
  }

  /** Sends `value` as the edited message of a trial. */
  async call(trial: Trial, link: Link, value: unknown): Promise<Outcome> {
    const { part, seed } = trial.history;
    const api = await cached(this.#apis, `${seed} ${keyOf(link)}`, () => this.#connect(trial, link));
    this.#replies.set(trial, value);
    try {
      const reply = api.run(part === "request" ? value : { ok: true }, { timeoutMs: 120_000 });
      let got: unknown;
      if (part === "item") for await (const item of reply) got = item;
      else got = await reply;
      return { got: part === "request" ? this.#requests.get(trial) : got };
    } catch (error) {
      const isDeclared = isRpcError(error) && error.code === "not_found" && !error.dataLoss && error.data !== undefined;
      if (isDeclared) return { got: error.data };
      const [, id = ""] = /error id (\w+)/.exec(String(error)) ?? [];
      return { failure: String(this.#causes.get(id) ?? error) };
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const client of this.#clients.values()) await client.close();
    for (const { server } of await Promise.all(this.#servers.values())) await server.close({ graceMs: 0 });
  }

  async #connect(trial: Trial, link: Link): Promise<Api> {
    const { server, target } = await cached(this.#servers, keyOf(link), () => this.#listen(link));
    if (link.route === "forward") {
      // A gateway may be deployed before or after its backend.
      const contract = trial[trial.history.seed % 2 === 0 ? link.client : link.server];
      const backend = await cached(this.#servers, `behind ${keyOf(link)}`, () => this.#listen(link));
      this.#handle(backend.server, trial, link);
      server.handle(
        contract,
        forward(this.#clientOf(backend.target, link), contract, { metadata: () => ({}), replyMetadata: [] }),
      );
    } else this.#handle(server, trial, link);
    const contract: Service = trial[link.client];
    const api: unknown =
      link.route === "http"
        ? createFetchClient(contract, { url: `http://${target}` })
        : this.#clientOf(target, link).service(contract);
    return api as Api;
  }

  #handle(server: Server, trial: Trial, link: Link): void {
    const { part } = trial.history;
    const run = (request: unknown): unknown => {
      this.#requests.set(trial, request);
      const data = this.#replies.get(trial);
      if (part === "error") throw new RpcError("not_found", "Refused", { error: "refused", data });
      return { request: { ok: true }, reply: data, item: [data] }[part];
    };
    server.handle(trial[link.server], { run } as never);
  }

  async #listen({ route, server: version }: Link): Promise<{ server: Server; target: string }> {
    const server = createServer({
      replyStore: memoryReplyStore(),
      onError: (error, { id }) => void this.#causes.set(id, error),
    });
    const { port } = await server.listen({ host: "127.0.0.1", port: 0, transport: this.#transport(route, version) });
    return { server, target: `127.0.0.1:${port}` };
  }

  #clientOf(target: string, { route, client }: Link): PipitClient {
    return cached(this.#clients, target, () =>
      createClient({
        target,
        transport: this.#transport(route, client),
        breaker: false,
        ejection: false,
        retry: { sharedReplyStore: true },
      }),
    );
  }

  #transport(route: Route, version: Version): Transport {
    if (route !== "grpc" && route !== "thrift") return route === "http" ? http() : tcp();
    const files = this.#trials.flatMap((trial) => trial[route]?.[version] ?? []);
    return route === "grpc"
      ? grpc({ proto: files.map((text) => parseProto(text)) })
      : thrift({ idl: files.map((text) => parseThrift(text)), multiplexed: true });
  }
}

function keyOf({ route, client, server }: Link): string {
  return `${route} ${client} ${server}`;
}

function cached<T>(cache: Map<string, T>, key: string, create: () => T): T {
  const value = cache.get(key) ?? create();
  cache.set(key, value);
  return value;
}
