import { setTimeout as sleep } from "node:timers/promises";
import { type Client, createClient, type PipitClient } from "pipit";
import { Process, type ProcessStats } from "../contracts/index.ts";
import type { InstanceWatch } from "./instance-watch.ts";

/** Interval of the requests. Two per second to a dozen processes are a negligible load. */
const pollMs = 500;

/**
 * Requests the statistics of every process repeatedly, at its own address. The last ones of each process are kept, so that the counts of a
 * killed process are not lost.
 */
export class StatsCollector {
  readonly #watch: InstanceWatch;
  readonly #signal: AbortSignal;
  readonly #clients = new Map<string, PipitClient>();
  readonly #latest = new Map<string, ProcessStats>();
  readonly #ended: Promise<void>;

  constructor(watch: InstanceWatch, signal: AbortSignal) {
    this.#watch = watch;
    this.#signal = signal;
    this.#ended = this.#run();
  }

  /** The latest statistics of every process that ever ran, ordered by name. */
  get all(): readonly ProcessStats[] {
    return [...this.#latest.values()].sort((a, b) => a.id.localeCompare(b.id));
  }

  /** Requests the statistics of all processes now. */
  async refresh(): Promise<void> {
    await Promise.all(
      this.#watch.instances.map(async ({ address }) => {
        try {
          const stats = await this.#processAt(address).stats({});
          this.#latest.set(`${stats.id} ${stats.pid}`, stats);
        } catch {
          // It is frozen or has ended. Its last statistics are kept.
        }
      }),
    );
  }

  /** A client of one process, at its own address. */
  at(id: string): Client<typeof Process> | undefined {
    const address = this.#watch.instances.find((each) => each.id === id)?.address;
    return address === undefined ? undefined : this.#processAt(address);
  }

  async end(): Promise<void> {
    await this.#ended;
    await Promise.all([...this.#clients.values()].map((client) => client.close({ graceMs: 0 })));
  }

  #processAt(address: string): Client<typeof Process> {
    const client = this.#clients.get(address) ?? createClient({ target: address });
    this.#clients.set(address, client);
    return client.service(Process);
  }

  async #run(): Promise<void> {
    while (!this.#signal.aborted) {
      await this.refresh();
      await sleep(pollMs, undefined, { signal: this.#signal }).catch(() => {});
    }
  }
}
