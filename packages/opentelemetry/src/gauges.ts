import type { Attributes, Meter, Observable } from "@opentelemetry/api";
import type { ClientStats } from "@pipit/client";
import { processWide } from "@pipit/core/internal";
import type { ServerStats } from "@pipit/server";
import { monitorLoopDelay } from "./system-loop-delay.ts";

/** Sums values with equal attributes, since a process may have several clients for the same target. */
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

/** Client metrics by name: unit, description, and a function that reads the value from `client.stats()`. */
const clientMetrics: Readonly<
  Record<string, readonly [unit: string, description: string, read: (stats: ClientStats, to: Sums) => void]>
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
    "Known endpoints, by connectivity state",
    ({ services = [] }, to) => {
      for (const { target, endpoints } of services) {
        for (const { state } of endpoints) to.add(1, { "pipit.target": target, "pipit.endpoint.state": state });
      }
    },
  ],
  "pipit.client.endpoints.avoided": [
    "{endpoint}",
    "Endpoints that are ejected or in transient failure, by address",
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
    "Calls in flight",
    ({ target, inFlight }, to) => to.add(inFlight, { "pipit.target": target }),
  ],
  "pipit.client.calls.waiting": [
    "{call}",
    "Calls waiting for an endpoint or a connection",
    ({ target, waiting }, to) => to.add(waiting, { "pipit.target": target }),
  ],
};

const serverMetrics: Readonly<
  Record<string, readonly [unit: string, description: string, read: (stats: ServerStats) => number]>
> = {
  "pipit.server.connections": ["{connection}", "Open connections", ({ connections }) => connections],
  "pipit.server.calls.running": ["{call}", "Calls being handled", ({ inFlight }) => inFlight],
  "pipit.server.calls.queued": ["{call}", "Calls queued by the concurrency limit", ({ queued }) => queued],
};

/** Registers metrics for all clients and servers, and for event loop delay. Returns a function that removes them. */
export function observeGauges(meter: Meter): () => void {
  // Counts are up-down counters, because backends sum those across processes but would average gauges.
  const gauges = new Map<Observable, (to: Sums) => void>();
  for (const [name, [unit, description, read]] of Object.entries(clientMetrics)) {
    gauges.set(meter.createObservableUpDownCounter(name, { unit, description }), (to) => {
      for (const client of processWide().clients) {
        const stats = client.deref()?.stats() as ClientStats | undefined;
        if (stats !== undefined) read(stats, to);
      }
    });
  }
  for (const [name, [unit, description, read]] of Object.entries(serverMetrics)) {
    gauges.set(meter.createObservableUpDownCounter(name, { unit, description }), (to) => {
      for (const server of processWide().servers) to.add(read(server.stats() as ServerStats));
    });
  }
  const delay = monitorLoopDelay();
  const description = "p99 event loop delay since the last collection";
  const delays = meter.createObservableGauge("pipit.event_loop.delay", { unit: "s", description });
  gauges.set(delays, (to) => to.add(delay.take()));
  const stops = [...gauges].map(([gauge, read]) => observe(gauge, read));
  return () => {
    delay.stop();
    for (const stop of stops) stop();
  };
}

/** Reports the values from `read` on `gauge` at each metric collection. Returns a function that stops reporting. */
function observe(gauge: Observable, read: (to: Sums) => void): () => void {
  let reported: Attributes[] = [];
  const callback: Parameters<Observable["addCallback"]>[0] = (result) => {
    const sums = new Sums();
    read(sums);
    // SDKs repeat the last value of a series that disappears, such as a closed client's. So report a final 0.
    for (const attributes of reported) sums.add(0, attributes);
    reported = [];
    for (const { value, attributes } of sums) {
      result.observe(value, attributes);
      if (value !== 0) reported.push(attributes);
    }
  };
  gauge.addCallback(callback);
  return () => gauge.removeCallback(callback);
}
