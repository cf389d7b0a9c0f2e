import { fork } from "node:child_process";
import { once } from "node:events";
import { type Awaitable, createClient, createServer, detached, isRpcError, type PipitClient } from "pipit";
import { type Polling, until } from "../../../tooling/until.ts";
import { Director, type Ending, Shop } from "./contract.ts";
import type { Database } from "./databases.ts";

/** What the handler for an item does next: an {@link Ending}, or SQL. `run` counts the handler's runs from 1. */
type Script = (at: { readonly run: number; readonly step: number }) => Awaitable<Ending | (string & {})>;

interface Click {
  /** Default: the item. */
  readonly key?: string;
  readonly user?: string;
  readonly timeoutMs?: number;
}

/** One server of a shop. Its calls are not retried, unless they say so. */
export interface Server {
  readonly address: string;
  /** Returns the reply, or the error's code followed by its declared data or, for `not_found`, its message. */
  buy(item: string, click?: Click): Promise<string>;
  /** Like {@link buy}, but clicks again while the result is `unavailable`. */
  insist(item: string, click?: Click): Promise<string>;
  reserve(item: string): Promise<object>;
  /** See `execute` of {@link Shop}. */
  execute(on: string, ...statements: string[]): Promise<string>;
  /** Starts another server in the same process, with a new store: "correct", or one with a mistake. */
  open(kind: string): Promise<Server>;
  /** What `onError` has got in this process since the last time. */
  takeErrors(): Promise<string>;
}

/** SQLite's drivers are synchronous. On a slow machine, a burst of calls blocks a shop for longer than keepalive allows. */
const limits = { keepaliveMs: 60_000 };

/** The processes of a test file, which share a database and follow the test's scripts. */
export class Deployment {
  readonly #database: Database;
  readonly #scripts = new Map<string, Script>();
  readonly #runs = new Map<string, number>();
  readonly #clients: PipitClient[] = [];
  readonly #kills: (() => Promise<unknown>)[] = [];
  readonly #director = createServer({ overloadProtection: false, limits }).handle(Director, {
    next: ({ item, step }) => {
      if (step === 0) this.#runs.set(item, this.runsOf(item) + 1);
      // A script's own calls must not be cancelled with this one.
      return detached(() => this.#scripts.get(item)?.({ run: this.runsOf(item), step })) ?? "reply";
    },
  });
  readonly #listening = this.#director.listen({ host: "127.0.0.1" });

  constructor(database: Database) {
    this.#database = database;
  }

  /** Sets what the handler does for an item, after it has inserted the order. By default, it replies. */
  script(item: string, script: Script): void {
    this.#scripts.set(item, script);
  }

  /** How often a handler has inserted an order for an item, whether or not that was committed. */
  runsOf(item: string): number {
    return this.#runs.get(item) ?? 0;
  }

  /** The number of committed orders for an item. */
  async ordersOf(item: string): Promise<number> {
    return (await this.#database.query(`SELECT id FROM orders WHERE item = '${item}'`)).length;
  }

  /** Starts a process of a program that `Project` has built. */
  async start(
    program: string,
    databaseUrl: string = this.#database.url,
  ): Promise<Server & { kill(): Promise<unknown> }> {
    const { port } = await this.#listening;
    const env = { ...process.env, DATABASE_URL: databaseUrl, DIRECTOR: `127.0.0.1:${port}` };
    const child = fork(program, {
      env,
      execArgv: [],
      stdio: ["ignore", "ignore", "inherit", "ipc"],
    });
    const exited = once(child, "exit");
    const kill = (): Promise<unknown> => (child.kill("SIGKILL"), exited);
    this.#kills.push(kill);
    const [address] = (await Promise.race([once(child, "message"), exited])) as unknown[];
    if (typeof address !== "string") throw new Error(`${program} has ended before it listened`);
    return { ...this.#serverAt(address), kill };
  }

  /** Calls `buy` as an application does, through a client that retries at any of the servers. */
  buyWithRetries(servers: readonly Server[], item: string): Promise<string> {
    const client = createClient({ target: servers.map(({ address }) => address), retry: { sharedReplyStore: true } });
    this.#clients.push(client);
    return client.service(Shop).buy(item, { timeoutMs: 60_000 });
  }

  async stop(): Promise<void> {
    await Promise.all(this.#kills.map((kill) => kill()));
    await Promise.all(this.#clients.map((client) => client.close()));
    await this.#director.close({ graceMs: 0 });
  }

  #serverAt(address: string): Server {
    const client = createClient({
      target: address,
      retry: { maxAttempts: 1 },
      defaults: { timeoutMs: 60_000 },
      limits,
    });
    this.#clients.push(client);
    const shop = client.service(Shop);
    const buy: Server["buy"] = (item, { key = item, user = "ada", timeoutMs } = {}) =>
      shop.buy(item, { idempotencyKey: key, metadata: { user }, timeoutMs }).catch(describeError);
    return {
      address,
      buy,
      async insist(item, click) {
        let result = "";
        await until(async () => (result = await buy(item, click)) !== "unavailable", polling);
        return result;
      },
      reserve: (item) => shop.reserve(item, { idempotencyKey: item }),
      execute: (on, ...statements) => shop.execute({ on, statements }),
      open: async (kind) => this.#serverAt(await shop.open(kind)),
      takeErrors: async () => (await shop.takeErrors({})).join("\n"),
    };
  }
}

function describeError(error: unknown): string {
  if (!isRpcError(error)) throw error;
  if (error.error !== undefined) return `${error.error} ${JSON.stringify(error.data)}`;
  return error.code === "not_found" ? `not_found ${error.serverMessage ?? error.message}` : error.code;
}

export const polling: Polling = { timeoutMs: 35_000, intervalMs: 50 };

/** A promise that the test resolves. */
export function gate(): { readonly opened: Promise<void>; readonly open: () => void } {
  let open = (): void => {};
  const opened = new Promise<void>((resolve) => (open = resolve));
  return { opened, open };
}
