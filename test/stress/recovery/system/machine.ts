import type { SimulatedHost } from "@pipit/simulation";
import { Backend } from "./backend.ts";
import { type Environment, port } from "./environment.ts";
import { OwnLease } from "./own-lease.ts";
import { startProxy } from "./proxy.ts";
import type { Registries } from "./registries.ts";

/** One address, at which processes and their servers come and go. */
export class Machine {
  readonly name: string;
  /** The host that clients connect to, which may be a proxy, and its address. */
  readonly front: string;
  readonly address: string;
  /** Every server so far. Only the last can be open. */
  readonly backends: Backend[] = [];
  lease: OwnLease | undefined;
  readonly #environment: Environment;
  readonly #registries: Registries;

  constructor(environment: Environment, registries: Registries, name: string) {
    this.#environment = environment;
    this.#registries = registries;
    this.name = name;
    this.front = environment.options.proxy ? `proxy-${name}` : name;
    this.address = `${this.front}:${port}`;
    if (environment.options.proxy) startProxy(environment, this.front, `${name}:${port}`);
    this.#addBackend();
  }

  get backend(): Backend {
    return this.backends.at(-1) as Backend;
  }

  get host(): SimulatedHost {
    return this.backend.host;
  }

  /** Calls `act` in the current process, and so only when that is running. */
  run(act: (backend: Backend) => unknown): void {
    this.host.clock.after(0, () => void act(this.backend));
  }

  /** Starts a server, unless one is open. */
  start(): void {
    if (this.host.isGone || this.backend.isClosed) this.#addBackend();
  }

  /** Cuts the process off at once, and then frees its memory. */
  kill(how: "crash" | "vanish"): void {
    this.host[how]();
    this.lease = undefined;
    this.#environment.database?.disconnect(this.host);
    void this.backend.close(0);
    this.#registries.onCrash(this.host);
  }

  /** Returns the application's lease, after registering one if it has none. */
  ensureLease(): OwnLease | undefined {
    const registry = this.#registries.of(this.host);
    if (registry === undefined) return undefined;
    if (this.lease === undefined || this.lease.state === "gone") this.lease = new OwnLease(registry, this.name);
    return this.lease;
  }

  #addBackend(): void {
    const host = this.#environment.network.host(this.name);
    const registry = this.#registries.of(host);
    this.backends.push(
      new Backend(this.#environment, { host, registry, advertise: this.front, generation: this.backends.length }),
    );
  }
}
