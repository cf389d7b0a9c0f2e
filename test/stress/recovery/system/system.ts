import type { SimulatedHost } from "@pipit/simulation";
import type { ClientOptions } from "pipit";
import { peakEwma, roundRobin } from "pipit/balancer";
import type { Failure } from "../history.ts";
import type { Backend } from "./backend.ts";
import { Caller } from "./caller.ts";
import { type Environment, port } from "./environment.ts";
import { Gateway } from "./gateway.ts";
import { Machine } from "./machine.ts";
import type { Protocol } from "./protocols.ts";
import { Registries } from "./registries.ts";

export const gatewayAddress = `client:${port}`;

/** The servers, and the client that balances over them. With a gateway, that client forwards the calls of a user. */
export class System implements Disposable {
  readonly environment: Environment;
  readonly registries: Registries;
  readonly machines: readonly Machine[];
  readonly clientHost: SimulatedHost;
  /** Every client and gateway so far, including the closed ones. */
  readonly callers: Caller[] = [];
  readonly gateways: Gateway[] = [];
  client: Caller;
  readonly #user: Caller | undefined;

  constructor(environment: Environment) {
    const { servers = 1, gateway } = environment.options;
    const names = Array.from({ length: servers }, (_, index) => `s${index}`);
    this.environment = environment;
    this.clientHost = environment.network.host("client");
    this.registries = new Registries(environment, [...names, "client"]);
    this.machines = names.map((name) => new Machine(environment, this.registries, name));
    this.client = this.#startClient();
    this.#user = gateway && this.addCaller("user", gateway, { target: gatewayAddress });
  }

  [Symbol.dispose](): void {
    this.registries.gossip?.[Symbol.dispose]();
  }

  /** Where the application's calls start. */
  get entry(): Caller {
    return this.#user ?? this.client;
  }

  get backends(): Backend[] {
    return this.machines.flatMap(({ backends }) => backends);
  }

  addCaller(hostName: string, protocol: Protocol, options: ClientOptions): Caller {
    const caller = new Caller(this.environment, this.environment.network.host(hostName), protocol, options);
    this.callers.push(caller);
    return caller;
  }

  /** Closes the client and its gateway, and starts new ones. */
  async replaceClient(graceMs: number | undefined): Promise<void> {
    const { client } = this;
    await this.gateways.at(-1)?.close(graceMs);
    void client.close(graceMs);
    if (this.client === client) this.client = this.#startClient();
  }

  /** Finds calls that somebody still counts, although none is open. */
  checkIdle(): Failure[] {
    return [...this.callers, ...this.gateways, ...this.backends].flatMap((part) => part.checkIdle());
  }

  #startClient(): Caller {
    const { options, faults, protocol } = this.environment;
    const { connectionsPerEndpoint, idleTimeoutMs, maxAgeMs } = options;
    const registry = this.registries.of(this.clientHost);
    const metadata = async (): Promise<Record<string, string>> => {
      await faults.delay("slowCredentials", "client", this.clientHost);
      return {};
    };
    const client = this.addCaller("client", protocol, {
      target: registry === undefined ? this.machines.map(({ address }) => address) : { registry },
      balancer: options.peakEwma ? peakEwma : roundRobin,
      connection: { connectionsPerEndpoint, idleTimeoutMs, maxAgeMs, connect: options.eager ? "eager" : undefined },
      limits: options.clientStreams === undefined ? undefined : { maxStreams: options.clientStreams },
      concurrency: options.concurrency === undefined ? undefined : { max: options.concurrency },
      hedge: options.hedge ? { initialDelayMs: 500, minDelayMs: 500 } : undefined,
      credentials: options.credentials ? { metadata, allowPlaintext: true } : undefined,
      defaults: { waitForReady: options.waitForReady },
    });
    if (options.gateway !== undefined) this.gateways.push(new Gateway(this.environment, options.gateway, client));
    return client;
  }
}
