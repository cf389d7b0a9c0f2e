import type { RegistryDriver, WatchListener } from "../driver/index.ts";
import type { Clock } from "@pipit/registry";
import type { ConsulClient, IndexedList } from "./consul-client.ts";
import { healthPath, healthReporter, type ServiceHealth } from "./service-health.ts";

/** Pause between blocking queries, in milliseconds. Limits the load on Consul while a service changes constantly. */
const pauseMs = 100;
/** Pause between the reads of a service that has no blocking query, in milliseconds. */
const pollMs = 1_000;

/** Options of {@link watchHealth}. */
export interface WatchHealthOptions {
  readonly client: ConsulClient;
  /** Maps a service to its name in Consul. */
  readonly nameOf: (service: string) => string;
  readonly requiredTags: readonly string[];
  /** Maximum duration of a query, in milliseconds, which bounds the time to notice a hung agent. */
  readonly waitMs: number;
  readonly maxBlockingQueries: number;
  readonly clock: Clock;
}

/**
 * Returns a driver's `watch`. Each blocking query occupies a connection, and an agent accepts only 200 from one
 * address, so the services beyond `maxBlockingQueries` are polled.
 */
export function watchHealth(options: WatchHealthOptions): RegistryDriver["watch"] {
  const { client, nameOf, requiredTags, waitMs, maxBlockingQueries, clock } = options;
  /** The watches that use blocking queries. */
  const blocking = new Set<WatchListener>();
  /** The watches that have had a list. If one fails and starts again, a stale read could undo a removal. */
  const answered = new WeakSet<WatchListener>();

  return async (service, listener, signal) => {
    const path = healthPath(nameOf(service));
    const report = healthReporter(service, requiredTags, listener);
    let index = 0;
    let last: IndexedList<ServiceHealth> | undefined;
    const read = async (): Promise<IndexedList<ServiceHealth>> => {
      if (!answered.has(listener)) return client.list(path, signal);
      if (blocking.has(listener)) return client.query(path, { index, waitMs, signal }, last);
      const cached = await client.poll(path, signal, last);
      // A restarted agent's cache may be wrongly empty: https://github.com/hashicorp/consul/issues/21548
      return cached.result.length === 0 && last?.result.length !== 0 ? client.list(path, signal) : cached;
    };
    try {
      while (!signal.aborted) {
        if (blocking.size < maxBlockingQueries) blocking.add(listener);
        const answer = await read();
        answered.add(listener);
        if (answer.text !== last?.text) report(answer.result);
        last = answer;
        // An index that went backwards, as after restoring a snapshot, must be reset. The index 0 never blocks.
        index = answer.index < index ? 0 : answer.index || 1;
        await new Promise<void>((resolve) => clock.after(blocking.has(listener) ? pauseMs : pollMs, resolve));
      }
    } finally {
      blocking.delete(listener);
    }
  };
}
