import { type ClientOptions, createClient, type GossipRegistryOptions, gossipRegistry } from "pipit";
import { roundRobin } from "pipit/balancer";
import { Probe } from "../../../packages/conformance/test/support/contracts.ts";

/** Calls in flight at once. */
const loopCount = 8;

/** A client that finds workers by gossip, and calls them without a pause. */
export class WorkerCaller implements AsyncDisposable {
  /** The error of each call that failed. None may be sent twice. */
  readonly failures: unknown[] = [];
  readonly #registry;
  readonly #client;

  /** @param gossip without `seeds`, the workers join through this client; see {@link open} */
  constructor(gossip: GossipRegistryOptions = {}, options: Omit<ClientOptions, "target"> = {}) {
    this.#registry = gossipRegistry(gossip);
    this.#client = createClient({ ...options, target: { registry: this.#registry }, balancer: () => roundRobin() });
  }

  /** Opens the member that the workers join through, and returns its address. */
  async open(): Promise<string> {
    const { host, port } = await this.#registry.open();
    return `${host}:${port}`;
  }

  /** Waits until this many workers serve. */
  async sees(count: number): Promise<void> {
    for await (const { instances } of this.#registry.watch(Probe.name)) if (instances.length === count) return;
  }

  /** Makes `count` calls, and returns how many each worker got, by process id. */
  async call(count: number): Promise<ReadonlyMap<string, number>> {
    let left = count;
    return this.callWhile(() => left-- > 0);
  }

  async callWhile(goesOn: () => boolean): Promise<ReadonlyMap<string, number>> {
    const served = new Map<string, number>();
    const loop = async (): Promise<void> => {
      while (goesOn()) {
        try {
          const { text } = await this.#client.call(Probe.methods.plain, { text: "" });
          served.set(text, (served.get(text) ?? 0) + 1);
        } catch (error) {
          this.failures.push(error);
        }
      }
    };
    await Promise.all(Array.from({ length: loopCount }, loop));
    return served;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#client.close();
    await this.#registry.destroy();
  }
}
