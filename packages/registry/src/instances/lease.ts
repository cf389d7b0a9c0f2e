import type { Instance, InstanceUpdate, Lease } from "@pipit/core";
import { updateInstance } from "./instance.ts";

/** The registration behind a lease. The registry changes its fields. */
export interface LeaseEntry {
  instance: Instance;
  draining: boolean;
}

/**
 * What a lease calls in its registry. Both methods do their work at once, so that `using` has released the lease at the end of its block. Where
 * a server must be told, they return a promise for that.
 */
export interface LeasePort {
  /** Changes `entry` to what `next` says and publishes it, or throws and changes nothing. */
  change(entry: LeaseEntry, next: Readonly<LeaseEntry>, action: "update" | "drain"): void | Promise<void>;
  /** Removes the entry. Does nothing if it has been removed or replaced already. Never throws. */
  remove(entry: LeaseEntry): void | Promise<void>;
}

/** Creates the {@link Lease} for `entry`. */
export function createLease(entry: LeaseEntry, port: LeasePort): Lease {
  return {
    get instance() {
      return entry.instance;
    },
    update: async (change: InstanceUpdate) =>
      port.change(entry, { instance: updateInstance(entry.instance, change), draining: entry.draining }, "update"),
    drain: async () => port.change(entry, { instance: entry.instance, draining: true }, "drain"),
    release: async () => port.remove(entry),
    [Symbol.dispose]: () => void port.remove(entry),
    [Symbol.asyncDispose]: async () => port.remove(entry),
  };
}

/** The error of a lease that was released or replaced. `current` is what is registered now under its service and id. */
export function lostLeaseError(entry: LeaseEntry, action: string, current: LeaseEntry | undefined): Error {
  const { service, id, generation } = entry.instance;
  const why = current === undefined ? "its lease was released" : `generation ${generation} was replaced by a newer`;
  return new Error(`Cannot ${action} "${id}" of "${service}": ${why}`);
}

/** @throws Error if `instance` does not have a newer generation than `known`, which is registered under the same service and id. */
export function assertNewer(instance: Instance, known: LeaseEntry | undefined): void {
  if (known === undefined || known.instance.generation < instance.generation) return;
  throw new Error(
    `Cannot register "${instance.id}" for "${instance.service}" with generation ${instance.generation}: ` +
      `it is registered with generation ${known.instance.generation}; expected a newer one`,
  );
}
