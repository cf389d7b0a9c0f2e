import type { Cluster } from "./cluster.ts";
import { Shop } from "./contract.ts";
import { type Environment, port } from "./environment.ts";
import type { Fault, Mishap, Moment } from "./scenario.ts";

/** How long each call that fills a queue holds its slot. A queued call can time out behind two of them. */
const busyMs = 300;

/** Injects a scenario's faults when their moments come. */
export class FaultInjector {
  readonly #environment: Environment;
  readonly #cluster: Cluster;
  readonly #servers: readonly string[];
  readonly #occurrences = new Map<Moment, number>();
  readonly #injections: Promise<void>[] = [];

  constructor(environment: Environment, cluster: Cluster) {
    this.#environment = environment;
    this.#cluster = cluster;
    this.#servers = environment.scenario.system.tiers[0]?.hosts ?? [];
  }

  onMoment(moment: Moment, server: string | undefined): void {
    const occurrence = (this.#occurrences.get(moment) ?? 0) + 1;
    this.#occurrences.set(moment, occurrence);
    for (const fault of this.#environment.scenario.faults) {
      if (fault.moment !== moment || fault.occurrence !== occurrence) continue;
      const host = server !== undefined && this.#servers.includes(fault.host) ? server : fault.host;
      this.#injections.push(this.#inject({ ...fault, host }));
    }
  }

  /** Waits for the end of all faults, including those that begin meanwhile. */
  async whenOver(): Promise<void> {
    for (const injection of this.#injections) await injection;
  }

  async #inject({ delayMs, host, mishap }: Fault): Promise<void> {
    if (delayMs > 0) await this.#environment.sleep(delayMs);
    this.#environment.history.log(`fault at ${host}: ${JSON.stringify(mishap)}`);
    await this.#apply(mishap, host);
  }

  async #apply(mishap: Mishap, host: string): Promise<void> {
    const cluster = this.#cluster;
    const links = this.#environment.network.links.filter(({ serverAddress }) => serverAddress === `${host}:${port}`);
    switch (mishap.kind) {
      case "reset":
        return links.forEach((link) => link.reset());
      case "lost requests":
        return links.forEach((link) => link.silence("toServer"));
      case "lost replies":
        return links.forEach((link) => link.silence("toClient"));
      case "lost database":
        return cluster.database.disconnect(cluster.processOn(host).host);
      case "full queue":
        return this.#fillQueue(host);
      case "crash":
      case "power failure":
        return cluster.restart(host, mishap.downMs, (process) => process.kill(mishap.kind));
      case "shutdown":
        return cluster.restart(host, mishap.downMs, (process) => process.shutDown(mishap.graceMs));
      case "deployment":
        cluster.release = mishap.release;
        for (const server of this.#servers)
          await cluster.restart(server, 1, (process) => process.shutDown(mishap.graceMs));
        return;
      default:
        return mishap satisfies never;
    }
  }

  async #fillQueue(host: string): Promise<void> {
    const { network, scenario } = this.#environment;
    const { maxConcurrentCalls, maxQueuedCalls } = scenario.system.limits;
    const { protocol } = this.#cluster.processOn(host).tier;
    const client = this.#environment.connect("today", network.host("crowd"), { hosts: [host], protocol }, false);
    const browse = (): Promise<number> =>
      client.service(Shop).browse(busyMs, { metadata: { authorization: "crowd" }, timeoutMs: 3 * busyMs });
    await Promise.allSettled(Array.from({ length: maxConcurrentCalls + maxQueuedCalls }, browse));
    await client.close({ graceMs: 0 });
  }
}
