import type { Attributes, Meter, Observable } from "@opentelemetry/api";
import type { ClientStats } from "@pipit/client";
import { processWide } from "@pipit/core/internal";
import type { ServerStats } from "@pipit/server";
import { watchLoopDelay } from "./system-loop-delay.ts";

/** Sums of several readings that have the same attributes, since a process may have several clients of one target. */
class Sums {
  readonly #values = new Map<string, { readonly attributes: Attributes; value: number }>();

  add(value: number, attributes: Attributes = {}): void {
    const key = JSON.stringify(attributes);
    const sum = this.#values.get(key);
    if (sum === undefined) this.#values.set(key, { attributes, value });
    else sum.value += value;
  }

  [Symbol.iterator](): IterableIterator<{ readonly attributes: Attributes; readonly value: number }> {
    return this.#values.values();
  }
}

/** What each gauge of clients shows. */
const ofClients: Readonly<
  Record<string, readonly [unit: string, text: string, read: (stats: ClientStats, to: Sums) => void]>
> = {
  "pipit.client.connections": [
    "{connection}",
    "Open connections",
    ({ target, endpoints }, to) => {
      const open = endpoints.reduce((sum, { connections }) => sum + connections, 0);
      to.add(open, { "pipit.target": target });
    },
  ],
  "pipit.client.endpoints": [
    "{endpoint}",
    "Known servers, by the state of the connection to them",
    ({ services = [] }, to) => {
      for (const { target, endpoints } of services) {
        for (const { state } of endpoints) to.add(1, { "pipit.target": target, "pipit.endpoint.state": state });
      }
    },
  ],
  "pipit.client.endpoints.avoided": [
    "{endpoint}",
    "Servers that get no calls for a while, by address: they cannot be reached, fail, or answer worse than the others",
    ({ services = [] }, to) => {
      for (const { target, endpoints } of services) {
        to.add(0, { "pipit.target": target });
        for (const { address, state, isEjected } of endpoints) {
          if (isEjected || state === "transient_failure")
            to.add(1, { "pipit.target": target, "pipit.endpoint": address });
        }
      }
    },
  ],
  "pipit.client.calls.open": [
    "{call}",
    "Calls that have not ended",
    ({ target, inFlight }, to) => to.add(inFlight, { "pipit.target": target }),
  ],
  "pipit.client.calls.waiting": [
    "{call}",
    "Calls that wait for a server or a connection",
    ({ target, waiting }, to) => to.add(waiting, { "pipit.target": target }),
  ],
};

const ofServers: Readonly<Record<string, readonly [unit: string, text: string, read: (stats: ServerStats) => number]>> =
  {
    "pipit.server.connections": ["{connection}", "Open connections", ({ connections }) => connections],
    "pipit.server.calls.running": ["{call}", "Calls that run", ({ inFlight }) => inFlight],
    "pipit.server.calls.queued": ["{call}", "Calls that wait because too many run", ({ queued }) => queued],
  };

/** Shows the statistics of all clients and servers of the process, and how late its event loop is. Returns a function that ends it. */
export function observeGauges(meter: Meter): () => void {
  // Counts are up-down counters, since tools add those of several processes up, and would take the mean of gauges.
  const gauges = new Map<Observable, (to: Sums) => void>();
  for (const [name, [unit, description, read]] of Object.entries(ofClients)) {
    gauges.set(meter.createObservableUpDownCounter(name, { unit, description }), (to) => {
      for (const client of processWide().clients) {
        const stats = client.deref()?.stats() as ClientStats | undefined;
        if (stats !== undefined) read(stats, to);
      }
    });
  }
  for (const [name, [unit, description, read]] of Object.entries(ofServers)) {
    gauges.set(meter.createObservableUpDownCounter(name, { unit, description }), (to) => {
      for (const server of processWide().servers) to.add(read(server.stats() as ServerStats));
    });
  }
  const delay = watchLoopDelay();
  const description =
    "How late the event loop is for one of a hundred events, if these come evenly. Since the last reading";
  const delays = meter.createObservableGauge("pipit.event_loop.delay", { unit: "s", description });
  gauges.set(delays, (to) => to.add(delay.take()));
  const stops = [...gauges].map(([gauge, read]) => observe(gauge, read));
  return () => {
    delay.stop();
    for (const stop of stops) stop();
  };
}

/** Shows what `read` adds up. Returns a function that ends it. */
function observe(gauge: Observable, read: (to: Sums) => void): () => void {
  let shown: Attributes[] = [];
  const callback: Parameters<Observable["addCallback"]>[0] = (result) => {
    const sums = new Sums();
    read(sums);
    // SDKs repeat the last value of what is not told any more, such as the connections of a client that has closed. So it is told once that there are none.
    for (const attributes of shown) sums.add(0, attributes);
    shown = [];
    for (const { value, attributes } of sums) {
      result.observe(value, attributes);
      if (value !== 0) shown.push(attributes);
    }
  };
  gauge.addCallback(callback);
  return () => gauge.removeCallback(callback);
}
