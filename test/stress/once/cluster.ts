import type { Release } from "./contract.ts";
import { Database } from "./database.ts";
import type { Environment } from "./environment.ts";
import type { Version } from "./scenario.ts";
import { ServerProcess } from "./server-process.ts";

/** Keeps one process running on each host of a scenario. */
export class Cluster {
  readonly database: Database;
  /** The contract of the servers that start from now on. */
  release: Release = "original";
  readonly #environment: Environment;
  readonly #processes = new Map<string, ServerProcess>();
  #lastPid = 0;

  constructor(environment: Environment) {
    this.#environment = environment;
    this.database = new Database(environment);
  }

  async start(): Promise<void> {
    for (const { hosts } of this.#environment.scenario.system.tiers) for (const host of hosts) await this.#spawn(host);
  }

  /** The latest process of a host. It may have exited. */
  processOn(host: string): ServerProcess {
    return this.#processes.get(host) as ServerProcess;
  }

  /** Ends a host's process with `stop`, and starts the next one after `downMs`, unless another restart is faster. */
  async restart(host: string, downMs: number, stop: (process: ServerProcess) => Promise<void>): Promise<void> {
    const process = this.processOn(host);
    await stop(process);
    await this.#environment.sleep(downMs);
    if (this.processOn(host) !== process) return;
    this.#environment.history.log(`${host} restarts`);
    await this.#spawn(host);
  }

  async close(): Promise<void> {
    await Promise.all([...this.#processes.values()].map((process) => process.kill("crash")));
  }

  #spawn(hostName: string): Promise<void> {
    const { release, database } = this;
    const versions = this.#environment.scenario.system.versions?.[hostName] ?? ["today"];
    const version = versions.at(this.#processes.has(hostName) ? -1 : 0) as Version;
    const process = new ServerProcess(this.#environment, {
      hostName,
      pid: ++this.#lastPid,
      version,
      release,
      database,
    });
    this.#processes.set(hostName, process);
    return process.listen();
  }
}
