import type { SimulatedHost } from "@pipit/simulation";
import type { Registry } from "pipit";
import type { Environment } from "./environment.ts";
import { GossipNetwork } from "./gossip-network.ts";
import { RegistryServer } from "./registry-server.ts";
import { Resources } from "./resources.ts";

/** The registries of all processes, which are connected by a registry server or by gossip. */
export class Registries {
  readonly server: RegistryServer | undefined;
  readonly gossip: GossipNetwork | undefined;
  readonly #environment: Environment;
  readonly #open = new Map<SimulatedHost, { readonly registry: Registry; readonly resources: Resources }>();

  constructor(environment: Environment, hostNames: readonly string[]) {
    const { registry } = environment.options;
    this.#environment = environment;
    this.server = registry === "remote" ? new RegistryServer(environment) : undefined;
    this.gossip = registry === "gossip" ? new GossipNetwork(environment, hostNames) : undefined;
  }

  /** The registry of a process, which is created on first use. Undefined in a system with fixed addresses. */
  of(host: SimulatedHost): Registry | undefined {
    const source = this.server ?? this.gossip;
    if (source !== undefined && !this.#open.has(host)) {
      const resources = new Resources(this.#environment, host, "registry");
      this.#open.set(host, { registry: source.open(resources), resources });
    }
    return this.#open.get(host)?.registry;
  }

  onCrash(host: SimulatedHost): void {
    void this.#open.get(host)?.registry.close();
    this.server?.onCrash(host);
  }

  close(): void {
    for (const { registry, resources } of this.#open.values()) void resources.awaitClose(registry.close());
  }
}
