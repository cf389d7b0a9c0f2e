import {
  broadcast,
  type CallOptions,
  createClient,
  failback,
  failfast,
  failover,
  forking,
  type PipitClient,
  RpcError,
} from "pipit";
import { roundRobin } from "pipit/balancer";
import { Bank, type Call, type Environment, Files, type Item } from "./environment.ts";
import { interceptorOf } from "./interceptors.ts";
import type { Write } from "./scenario.ts";
import { targets } from "./servers.ts";
import { type Items, sourceOf } from "./sources.ts";

const item: Item = { value: 0 };

/** Makes the scenario's writes with one client, and records their results. */
export class Application {
  readonly #environment: Environment;
  readonly #client: PipitClient;
  readonly #queues: Disposable[] = [];

  constructor(environment: Environment) {
    const { clock, network, random, scenario, transport } = environment;
    this.#environment = environment;
    async function failLater(failure: RpcError): Promise<never> {
      await environment.pause();
      throw failure;
    }
    this.#client = createClient({
      target: targets,
      transport: transport(network.host("client")),
      clock,
      random,
      balancer: roundRobin,
      retry: { sharedReplyStore: scenario.sharedReplyStore, baseMs: 5 },
      concurrency: scenario.hasConcurrencyLimit ? { max: 1 } : undefined,
      fallback: scenario.hasFallback ? failLater : undefined,
    });
    for (const behavior of scenario.interceptors) this.#client.use(interceptorOf(behavior, environment));
  }

  async connect(): Promise<void> {
    await broadcast(this.#client, Bank.methods.ping, item);
  }

  async write(write: Write): Promise<void> {
    await this.#environment.sleep(write.startMs);
    const { method } = write;
    if (method === "charge" || method === "post" || method === "put")
      return void (await this.#record(write, (options) => this.#sendUnary(write, method, options)));
    const source = sourceOf(write, this.#environment);
    const upload = (): Promise<Call> => this.#record(write, (options) => this.#sendStream(method, source, options));
    const { result } = await upload();
    if (write.reusesSource && result !== undefined && "error" in result) await upload();
  }

  async close(): Promise<void> {
    for (const queue of this.#queues) queue[Symbol.dispose]();
    await this.#client.close({ graceMs: 0 });
  }

  async #record(write: Write, send: (options: CallOptions) => Promise<Item | undefined>): Promise<Call> {
    const environment = this.#environment;
    const { calls, clock } = environment;
    const call: Call = { id: calls.length, write, runs: [], requestCount: 0 };
    calls.push(call);
    const controller = new AbortController();
    if (write.cancelAfterMs !== undefined) clock.after(write.cancelAfterMs, () => controller.abort());
    environment.log(`call ${call.id}: ${JSON.stringify(write)}`);
    try {
      const metadata = { "x-call": String(call.id) };
      call.result = { reply: await send({ metadata, timeoutMs: write.timeoutMs, signal: controller.signal }) };
      environment.log(`call ${call.id}: ${JSON.stringify(call.result)}`);
    } catch (thrown) {
      const error = RpcError.from(thrown);
      call.result = { error };
      environment.log(`call ${call.id}: ${error.code}, handled: ${error.handled}: ${error.message}`);
    }
    return call;
  }

  async #sendUnary(
    { strategy }: Write,
    name: "charge" | "post" | "put",
    options: CallOptions,
  ): Promise<Item | undefined> {
    const client = this.#client;
    const method = Bank.methods[name];
    switch (strategy) {
      case "proxy":
        return client.service(Bank)[name](item, options);
      case "failover":
        return failover(client, method, item, options);
      case "failfast":
        return failfast(client, method, item, options);
      case "forking":
        return forking(client, method, item, options);
      case "broadcast":
        return (await broadcast(client, method, item, options)).values[0];
      case "failback": {
        const queue = failback(client, method, { ...options, intervalMs: 50, maxTries: 3, onGiveUp: () => undefined });
        this.#queues.push(queue);
        return queue.call(item);
      }
      default:
        return strategy satisfies never;
    }
  }

  async #sendStream(name: "upload" | "sync" | "chat", source: Items, options: CallOptions): Promise<Item | undefined> {
    const files = this.#client.service(Files);
    if (name !== "chat") return files[name](source, options);
    let last: Item | undefined;
    for await (const reply of files.chat(source, options)) last = reply;
    return last;
  }
}
