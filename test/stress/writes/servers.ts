import {
  type Context,
  createServer,
  databaseReplyStore,
  type Interceptor,
  type Metadata,
  RpcError,
  type Server,
} from "pipit";
import { memoryReplyStore } from "pipit/server";
import { Bank, type Call, type Environment, Files, type Item, type Run } from "./environment.ts";
import { lockingDatabase } from "./locking-database.ts";
import type { Fault } from "./scenario.ts";

const port = 50_051;
const hosts = ["server-1", "server-2"] as const;

export const targets: readonly string[] = hosts.map((host) => `${host}:${port}`);

/** The two servers, and their faults. */
export class Servers {
  readonly #environment: Environment;
  readonly #database: ReturnType<typeof lockingDatabase> | undefined;
  readonly #latest = new Map<string, Server>();

  constructor(environment: Environment) {
    this.#environment = environment;
    this.#database = environment.scenario.store === "database" ? lockingDatabase() : undefined;
  }

  async start(): Promise<void> {
    for (const host of hosts) await this.#start(host);
  }

  async inject({ kind, server, atMs }: Fault): Promise<void> {
    const environment = this.#environment;
    const host = hosts[server];
    await environment.sleep(atMs);
    environment.log(`${kind} at ${host}`);
    for (const link of environment.network.links.filter(({ serverAddress }) => serverAddress === targets[server])) {
      if (kind === "reset" || kind === "restart") link.reset();
      else if (kind !== "shutdown") link.silence(kind === "lost requests" ? "toServer" : "toClient");
    }
    if (kind !== "restart" && kind !== "shutdown") return;
    const stopping = this.#latest.get(host);
    this.#latest.delete(host);
    if (stopping === undefined) return;
    await stopping.close({ graceMs: kind === "restart" ? 0 : 40 });
    await this.#start(host);
  }

  async close(): Promise<void> {
    await Promise.all([...this.#latest.values()].map((server) => server.close({ graceMs: 0 })));
  }

  async #start(host: string): Promise<void> {
    const { clock, network, random, scenario, transport } = this.#environment;
    const replyStore = this.#database === undefined ? memoryReplyStore({ clock }) : databaseReplyStore(this.#database);
    const server = createServer({ clock, random, replyStore, onError: () => undefined }).use(this.#refuse);
    const write = (_: Item, context: Context): Promise<Item> => this.#run(host, context, []);
    const read = (items: AsyncIterable<Item>, context: Context): Promise<Item> => this.#run(host, context, items);
    server.handle(Bank, { ping: (item) => item, charge: write, post: write, put: write });
    if (scenario.protocol !== "dubbo") {
      server.handle(Files, {
        upload: read,
        sync: read,
        async *chat(items, context) {
          yield await read(items, context);
        },
      });
    }
    await server.listen({ port, transport: transport(network.host(host)) });
    this.#latest.set(host, server);
  }

  /** Says `handled: "no"`, truly or not. */
  readonly #refuse: Interceptor = async (request, next) => {
    const call = this.#callOf(request.metadata);
    if (call === undefined || call.requestCount++ > 0) return next(request);
    const { firstRequest } = call.write;
    if (firstRequest !== "is refused" && firstRequest !== "is refused after its run") return next(request);
    if (firstRequest === "is refused after its run") await next(request);
    // The error rolls the handler's transaction back.
    for (const run of call.runs) run.lasts &&= !this.#isTransactional(call);
    throw new RpcError("unavailable", "No database", { handled: "no" });
  };

  async #run(server: string, { metadata }: Context, requests: AsyncIterable<Item> | Iterable<Item>): Promise<Item> {
    const environment = this.#environment;
    const call = this.#callOf(metadata) as Call;
    const { firstRequest, handlerMs } = call.write;
    const run: Run = { server, lasts: true };
    const ending = call.runs.push(run) === 1 ? firstRequest : "succeeds";
    environment.log(`call ${call.id} runs at ${server}`);
    const items: number[] = [];
    const fail = (): never => {
      run.lasts = !this.#isTransactional(call);
      throw new RpcError("unavailable", "The storage is busy");
    };
    for await (const { value } of requests) {
      items.push(value);
      if (ending === "fails early") fail();
    }
    run.items = items;
    await environment.sleep(handlerMs);
    if (ending === "fails early" || ending === "fails late") fail();
    return { value: items.length };
  }

  #isTransactional({ write }: Call): boolean {
    return write.method === "charge" && this.#database !== undefined;
  }

  #callOf(metadata: Metadata): Call | undefined {
    return this.#environment.calls[Number(metadata.text("x-call"))];
  }
}
