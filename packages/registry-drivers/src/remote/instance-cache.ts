import type { InstanceView } from "@pipit/core";
import { getOrInsert } from "@pipit/core/internal";
import { EmptyProtection, withState } from "@pipit/registry/internal";
import type { EmptyProtectionOptions } from "@pipit/registry";

/** The longest that further outages can keep a missing instance, in multiples of `settleMs`. */
const maxSettles = 3;

/** Options of {@link InstanceCache}. */
export interface InstanceCacheOptions {
  /** How long instances that the registry server no longer lists after an outage stay in use, in milliseconds. */
  readonly settleMs: number;
  readonly protection?: EmptyProtectionOptions | undefined;
  /** Whether the first list after an outage is complete. Missing instances then stay only if `protection` is enabled. */
  readonly hasDurableLists?: boolean | undefined;
}

interface Listed {
  readonly view: InstanceView;
  /** The number of the latest list that had the instance. Marking is cheaper than a new map for each list. */
  listedIn: number;
}

/**
 * The cached instances of one service, built from a registry server's lists.
 *
 * After an outage, the server may have lost its data or expired every session, until processes re-register. So after an
 * outage, or when more than half of a service vanishes at once, missing instances are kept for `settleMs`. If most are
 * still missing then, they become `stale` ({@link EmptyProtection}). Draining and leaving instances are removed at once.
 */
export class InstanceCache {
  readonly #settleMs: number;
  readonly #settlesAfterOutage: boolean;
  readonly #protection: EmptyProtection<InstanceView>;
  /**
   * Ids of instances that are absent from the server's list but kept for now, after an outage or a mass removal. Each
   * has the time at which it expires even if outages go on, earliest first.
   */
  readonly #missing = new Map<string, number>();
  readonly #staleViews = new WeakMap<InstanceView, InstanceView>();
  /** The server's previous list, by id. The live instances are these and the missing ones. */
  readonly #listed = new Map<string, Listed>();
  #listCount = 0;
  /** Ids of the instances that the previous list reported as unready or terminating. */
  #leaving: ReadonlySet<string> = new Set();
  #settledAtMs = 0;
  #isInterrupted = false;

  constructor({ settleMs, protection, hasDurableLists }: InstanceCacheOptions) {
    this.#settleMs = settleMs;
    this.#protection = new EmptyProtection(protection);
    this.#settlesAfterOutage = hasDurableLists !== true || this.#protection.isEnabled;
  }

  /** Records that the connection to the registry server was lost, so its next instance list may be incomplete. */
  interrupt(): void {
    this.#isInterrupted = this.#settlesAfterOutage;
  }

  /**
   * Updates the cache from the registry server's complete list of the service's instances. Ids must be unique.
   *
   * @param leaving ids of instances whose absence from this list or the next is not a failure
   */
  update(instances: readonly InstanceView[], nowMs: number, leaving: ReadonlySet<string> = new Set()): void {
    if (this.#isInterrupted) this.#settledAtMs = nowMs + this.#settleMs;
    this.#isInterrupted = false;
    this.expire(nowMs);
    const knownCount = this.#listed.size + this.#missing.size;
    const absent = this.#setListed(instances, nowMs);
    for (const id of [...this.#leaving, ...leaving]) {
      if (this.#listed.has(id)) continue;
      absent.delete(id);
      this.#missing.delete(id);
      this.#protection.leave(id, nowMs);
    }
    this.#leaving = leaving;
    const vanished = [...absent.values()].filter(({ state }) => state !== "draining");
    const isMassRemoval = this.#protection.isEnabled && vanished.length > knownCount / 2;
    if (isMassRemoval) this.#settledAtMs = Math.max(this.#settledAtMs, nowMs + this.#settleMs);
    for (const [id, { state }] of absent) {
      if (state !== "draining" && nowMs < this.#settledAtMs) this.#missing.set(id, nowMs + maxSettles * this.#settleMs);
      else this.#protection.fail(id, nowMs);
    }
  }

  /** Advances the expiry of instances missing from the server's list: marks them stale or drops them when due. */
  expire(nowMs: number): void {
    for (const [id, latestMs] of this.#missing) {
      if (nowMs < Math.min(this.#settledAtMs, latestMs)) break;
      this.#missing.delete(id);
      this.#protection.fail(id, nowMs);
    }
    this.#protection.expire(nowMs);
  }

  /** The time at which a missing or stale instance next expires and `expire` must be called; `undefined` for never. */
  get nextExpiryMs(): number | undefined {
    const protectedMs = this.#protection.nextExpiryMs;
    const [latestMs] = this.#missing.values();
    if (latestMs === undefined) return protectedMs;
    return Math.min(this.#settledAtMs, latestMs, protectedMs ?? Number.POSITIVE_INFINITY);
  }

  /** Returns the service's cached instances, stale ones included, unordered. Unchanged ones are the same objects. */
  views(): InstanceView[] {
    const views: InstanceView[] = [];
    for (const [, view] of this.#protection.live()) views.push(view);
    for (const [, view] of this.#protection.stale()) views.push(this.#staleView(view));
    return views;
  }

  /** Whether {@link views} has an instance with this id. */
  has(id: string): boolean {
    return this.#protection.has(id);
  }

  /** Stores the new and changed instances of a list. Returns those that only the previous list had, by id. */
  #setListed(instances: readonly InstanceView[], nowMs: number): Map<string, InstanceView> {
    const listedIn = ++this.#listCount;
    for (const view of instances) {
      const known = this.#listed.get(view.id);
      if (known?.view === view) {
        known.listedIn = listedIn;
      } else {
        this.#listed.set(view.id, { view, listedIn });
        this.#put(view, nowMs);
      }
    }
    const absent = new Map<string, InstanceView>();
    for (const known of this.#listed.values()) if (known.listedIn !== listedIn) absent.set(known.view.id, known.view);
    for (const id of absent.keys()) this.#listed.delete(id);
    return absent;
  }

  #put(view: InstanceView, nowMs: number): void {
    this.#missing.delete(view.id);
    const before = this.#protection.get(view.id);
    // Keep the existing object if nothing changed, since watchers compare by identity.
    if (before !== undefined && JSON.stringify(before) === JSON.stringify(view)) return;
    this.#protection.put(view.id, view, view.state === "draining", nowMs);
  }

  #staleView(view: InstanceView): InstanceView {
    return getOrInsert(this.#staleViews, view, () => withState(view, "stale"));
  }
}
