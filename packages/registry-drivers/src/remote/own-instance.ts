import type { Instance, InstanceView } from "@pipit/core";
import { type LeaseEntry, instanceViewOf, withState } from "@pipit/registry/internal";
import type { RegistryDriver } from "./driver.ts";

/** What one list of the registry server says about this process's instances of a service. */
export interface OwnListing {
  /** The entries that this registry has written, as the server lists them. */
  readonly listed: readonly InstanceView[];
  /** Ids of the instances that were removed on purpose, if they are not listed. */
  readonly leaving: ReadonlySet<string> | undefined;
}

/** The fields that a lease can change. */
const leaseFields = ["weight", "zone", "version", "metadata", "state"] as const;

/**
 * An instance that this process has registered, and how its own clients see it.
 *
 * The server's entry wins once it exists, since an operator may change it there, as with Consul's maintenance mode. But
 * the lease's changes show at once: a listed value that the lease has just replaced is only outdated, and a drain
 * always applies. If the entry vanishes, as in an outage, the instance stays unless it was removed on purpose.
 */
export class OwnInstance implements LeaseEntry {
  instance: Instance;
  draining: boolean;
  /** The value after the last update that was not refused. */
  accepted: Instance;
  readonly #driver: RegistryDriver;
  #listing: OwnListing | undefined;
  #wasListed = false;
  #onServer: InstanceView | "absent" | "removed" = "absent";
  /**
   * The values that recent changes have replaced, which lists on their way may still have. Maps the {@link keyOf} each
   * to all keys of the latest change that has replaced it.
   */
  readonly #replaced = new Map<string, readonly string[]>();
  /** The keys that the first change since the latest list has replaced. That list stays outdated until the next. */
  #replacedSinceList: readonly string[] | undefined;
  #view: InstanceView | undefined;

  /** @param listing the latest listing before the registration, which can only be about an earlier instance */
  constructor(instance: Instance, draining: boolean, listing: OwnListing | undefined, driver: RegistryDriver) {
    this.instance = instance;
    this.accepted = instance;
    this.draining = draining;
    this.#listing = listing;
    this.#driver = driver;
  }

  /** Applies a change of the lease. Returns a function to call once new lists can be expected to have it. */
  change({ instance, draining }: Readonly<LeaseEntry>): () => void {
    const old = instanceViewOf(this);
    const keys = leaseFields.map((field) => keyOf(field, old[field]));
    for (const key of keys) this.#replaced.set(key, keys);
    this.#replacedSinceList ??= keys;
    this.instance = instance;
    this.draining = draining;
    return () => {
      for (const key of keys) if (this.#replaced.get(key) === keys) this.#replaced.delete(key);
    };
  }

  /** Takes note of the server's latest list. May be called again with the same one. */
  observe(listing: OwnListing): void {
    if (listing === this.#listing) return;
    this.#listing = listing;
    this.#replacedSinceList = undefined;
    const { id, generation } = this.instance;
    const withId = listing.listed.filter((view) => view.id === id);
    const listed = withId.find((view) => view.generation === generation);
    this.#wasListed ||= listed !== undefined;
    // A removal names only an id, so it may be about an earlier instance with that id.
    const isRemovable = withId.length === 0 && (this.#wasListed || this.#driver.reportsHidden === true);
    if (listed !== undefined) this.#onServer = listed;
    else if (isRemovable && listing.leaving?.has(id) === true) this.#onServer = "removed";
    else if (this.#onServer !== "removed") this.#onServer = "absent";
  }

  /** Returns the instance as snapshots list it, if they do. It is the same object while it is unchanged. */
  view(): InstanceView | undefined {
    const onServer = this.#onServer;
    // Where lists show a drain as a removal, that removal is outdated once the drain has ended.
    const hasReturned = this.#driver.omitsDraining === true && this.#replaced.has(keyOf("state", "draining"));
    if (onServer === "removed" && !this.draining && !hasReturned) return undefined;
    const view = typeof onServer === "string" ? instanceViewOf(this) : this.#withOwnChanges(onServer);
    if (this.#view === undefined || textOf(this.#view) !== textOf(view)) this.#view = view;
    return this.#view;
  }

  #withOwnChanges(listed: InstanceView): InstanceView {
    const own = instanceViewOf(this);
    const outdated = leaseFields.filter((field) => {
      const key = keyOf(field, listed[field]);
      return this.#replaced.has(key) || this.#replacedSinceList?.includes(key) === true;
    });
    const merged: InstanceView = { ...listed, ...Object.fromEntries(outdated.map((field) => [field, own[field]])) };
    return withState(merged, this.draining ? "draining" : merged.state);
  }
}

/** Identifies one value of one field. */
function keyOf(field: (typeof leaseFields)[number], value: unknown): string {
  return `${field} ${textOf(value)}`;
}

/** JSON with sorted keys, since a server may list metadata in any order. */
function textOf(value: unknown): string {
  return JSON.stringify(value, (_key, each: unknown) =>
    typeof each === "object" && each !== null
      ? Object.fromEntries(Object.entries(each).sort(([a], [b]) => (a < b ? -1 : 1)))
      : each,
  );
}
