import type { InstanceState, InstanceView } from "@pipit/core";
import { getOrInsert } from "@pipit/core/internal";
import { isLocal } from "../support/address.ts";
import { EmptyProtection, type EmptyProtectionOptions } from "../instances/empty-protection.ts";
import { withState } from "../instances/instance.ts";
import type { MemberState, RecordChange } from "../gossip/interface/types.ts";
import { decodeInstance, type InstanceRecord, InstanceRecordError } from "./instance-record.ts";

interface Entry {
  readonly owner: string;
  readonly record: InstanceRecord;
  /** Cached object that watchers receive for this instance. Reused while unchanged, since `===` detects changes. */
  view: InstanceView | undefined;
}

/**
 * Builds each service's list of instances from the gossip protocol's events about members and what they announce.
 *
 * If two members announce the same instance, a live instance wins over a stale one, then the more recently started
 * (higher generation) wins.
 */
export class ServiceView {
  readonly #services = new Map<string, EmptyProtection<Entry>>();
  readonly #expiring = new Set<string>();
  readonly #servicesByOwner = new Map<string, Map<string, string>>(); // owner → key → service
  readonly #suspects = new Set<string>();
  readonly #remote = new Set<string>(); // members on other machines
  readonly #changed = new Set<string>();
  readonly #protection: EmptyProtectionOptions;
  #allStale = false;

  constructor(protection: EmptyProtectionOptions = {}) {
    this.#protection = protection;
  }

  /**
   * Adds or updates the service instance that cluster member `owner` gossiped as the record `key` and `value`.
   *
   * @throws InstanceRecordError if the record is invalid (nothing changes), or if a remote member announces a local
   * address such as 127.0.0.1 (the instance is removed).
   */
  put(owner: string, ownerGeneration: number, key: string, value: Uint8Array, nowMs: number): void {
    const record = decodeInstance(key, value, ownerGeneration);
    const { id, service, host } = record.instance;
    if (isLocal(host) && this.#remote.has(owner)) {
      this.remove(owner, key, "removed", nowMs);
      throw new InstanceRecordError(
        `"${id}" for "${service}" is on another machine with the local-only address ${host}. Pass \`host\` or ` +
          `\`advertise\` to its \`listen\``,
      );
    }
    const protection = getOrInsert(this.#services, service, () => new EmptyProtection(this.#protection));
    protection.put(entryId(owner, key), { owner, record, view: undefined }, record.draining, nowMs);
    getOrInsert(this.#servicesByOwner, owner, () => new Map()).set(key, service);
    this.#onChanged(service, protection);
  }

  /** Removes the instance that member `owner` announced under `key`. After a failure it may be kept as `stale`. */
  remove(owner: string, key: string, change: Exclude<RecordChange, "put">, nowMs: number): void {
    const keys = this.#servicesByOwner.get(owner);
    // A failed owner may recover and then release the record, which is no longer in `keys`.
    const service = keys?.get(key) ?? serviceOf(key);
    const protection = service === undefined ? undefined : this.#services.get(service);
    if (service === undefined || protection === undefined) return;
    keys?.delete(key);
    if (keys?.size === 0) this.#servicesByOwner.delete(owner);
    const id = entryId(owner, key);
    if (change === "failed") protection.fail(id, nowMs);
    else protection.leave(id, nowMs);
    this.#onChanged(service, protection);
  }

  /** Stores the state of the cluster member with id `owner`. `isRemote` is true if it runs on another machine. */
  setMember(owner: string, state: MemberState, isRemote = false): void {
    if (isRemote && state !== "dead" && state !== "left") this.#remote.add(owner);
    else this.#remote.delete(owner);
    const suspect = state === "suspect";
    if (this.#suspects.has(owner) === suspect) return;
    if (suspect) this.#suspects.add(owner);
    else this.#suspects.delete(owner);
    for (const service of this.#servicesByOwner.get(owner)?.values() ?? []) this.#changed.add(service);
  }

  /** Marks all instances as `stale` permanently, because this process has stopped taking part in gossip. */
  markAllStale(): void {
    this.#allStale = true;
    for (const service of this.#services.keys()) this.#changed.add(service);
  }

  /** Drops the failed instances that have been kept as `stale` for the maximum time (`holdMs`). */
  expire(nowMs: number): void {
    for (const service of this.#expiring) {
      const protection = this.#services.get(service);
      if (protection?.expire(nowMs) === true) this.#changed.add(service);
      if (protection !== undefined) this.#updateExpiry(service, protection);
    }
  }

  /** The time at which the next failed instance expires and `expire` must be called; `undefined` if there is none. */
  get nextExpiryMs(): number | undefined {
    let firstMs: number | undefined;
    for (const service of this.#expiring) {
      const atMs = this.#services.get(service)?.nextExpiryMs;
      if (atMs !== undefined && (firstMs === undefined || atMs < firstMs)) firstMs = atMs;
    }
    return firstMs;
  }

  /** Returns the names of the services whose instances have changed since the last call. */
  takeChanged(): string[] {
    const changed = [...this.#changed];
    this.#changed.clear();
    return changed;
  }

  /** Names of the services that have instances, sorted. */
  services(): string[] {
    return [...this.#services.keys()].filter((service) => this.instances(service).length > 0).sort();
  }

  /** Whether the service has an instance, live or recently failed. Losing the last one counts as a change. */
  has(service: string): boolean {
    return this.#services.has(service);
  }

  /** All instances of a service, one for each instance id, in no particular order. */
  instances(service: string): InstanceView[] {
    const found = new Map<string, InstanceView>();
    const protection = this.#services.get(service);
    for (const [, entry] of protection?.stale() ?? []) keepNewest(found, viewOf(entry, "stale"));
    for (const [, entry] of protection?.live() ?? []) keepNewest(found, viewOf(entry, this.#stateOf(entry)));
    return [...found.values()];
  }

  /** Ids of the members that announce an instance with this id, for any service. */
  ownersOf(instanceId: string): string[] {
    const suffix = `/${encodeURIComponent(instanceId)}`;
    const owners: string[] = [];
    for (const [owner, keys] of this.#servicesByOwner) {
      for (const key of keys.keys()) {
        if (!key.endsWith(suffix)) continue;
        owners.push(owner);
        break;
      }
    }
    return owners;
  }

  #stateOf({ owner, record }: Entry): InstanceState {
    if (this.#allStale) return "stale";
    if (record.draining) return "draining";
    return this.#suspects.has(owner) ? "suspect" : "up";
  }

  #onChanged(service: string, protection: EmptyProtection<Entry>): void {
    this.#changed.add(service);
    this.#updateExpiry(service, protection);
  }

  #updateExpiry(service: string, protection: EmptyProtection<Entry>): void {
    if (protection.nextExpiryMs === undefined) this.#expiring.delete(service);
    else this.#expiring.add(service);
    if (!protection.isEmpty) return;
    this.#services.delete(service);
    this.#changed.add(service);
  }
}

function viewOf(entry: Entry, state: InstanceState): InstanceView {
  if (entry.view?.state !== state) entry.view = withState(entry.record.instance, state);
  return entry.view;
}

function keepNewest(found: Map<string, InstanceView>, view: InstanceView): void {
  const known = found.get(view.id);
  if (known === undefined || known.state === "stale" || known.generation <= view.generation) found.set(view.id, view);
}

/** Joins a member id and a record key into a unique id. Both are printable ASCII, so neither contains the separator. */
function entryId(owner: string, key: string): string {
  return `${owner}\n${key}`;
}

function serviceOf(key: string): string | undefined {
  const slash = key.indexOf("/");
  try {
    return slash < 0 ? undefined : decodeURIComponent(key.slice(0, slash));
  } catch {
    return undefined;
  }
}
