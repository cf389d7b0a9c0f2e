import type { InstanceView } from "@pipit/core";
import { getOrInsert } from "@pipit/core/internal";
import { EmptyProtection, type EmptyProtectionOptions } from "../instances/empty-protection.ts";
import { withState } from "../instances/instance.ts";

/** Options of {@link InstanceCache}. */
export interface InstanceCacheOptions {
  /** How long instances that the registry server no longer lists after an outage stay in use, in milliseconds. */
  readonly settleMs: number;
  readonly protection?: EmptyProtectionOptions | undefined;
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
  readonly #protection: EmptyProtection<InstanceView>;
  /** Ids of instances that are absent from the server's list but kept for now, after an outage or a mass removal. */
  readonly #missing = new Set<string>();
  readonly #staleViews = new WeakMap<InstanceView, InstanceView>();
  /** Ids of the instances that the previous list reported as unready or terminating. */
  #leaving: ReadonlySet<string> = new Set();
  #settledAtMs = 0;
  #isInterrupted = false;

  constructor({ settleMs, protection }: InstanceCacheOptions) {
    this.#settleMs = settleMs;
    this.#protection = new EmptyProtection(protection);
  }

  /** Records that the connection to the registry server was lost, so its next instance list may be incomplete. */
  interrupt(): void {
    this.#isInterrupted = true;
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
    const known = new Map(Array.from(this.#protection.live(), ([id, view]) => [id, view]));
    const knownCount = known.size;
    for (const view of instances) {
      const before = known.get(view.id);
      known.delete(view.id);
      this.#missing.delete(view.id);
      // Keep the existing object if nothing changed, since watchers compare by identity.
      if (before !== view && JSON.stringify(before) !== JSON.stringify(view))
        this.#protection.put(view.id, view, view.state === "draining", nowMs);
    }
    const listed = new Set(instances.map(({ id }) => id));
    for (const id of [...this.#leaving, ...leaving]) {
      if (listed.has(id)) continue;
      known.delete(id);
      this.#missing.delete(id);
      this.#protection.leave(id, nowMs);
    }
    this.#leaving = leaving;
    const vanished = Array.from(known.values()).filter(
      ({ id, state }) => state !== "draining" && !this.#missing.has(id),
    );
    const isMassRemoval = this.#protection.isEnabled && vanished.length > knownCount / 2;
    if (isMassRemoval) this.#settledAtMs = Math.max(this.#settledAtMs, nowMs + this.#settleMs);
    for (const [id, { state }] of known) {
      if (state !== "draining" && nowMs < this.#settledAtMs) this.#missing.add(id);
      else this.#protection.fail(id, nowMs);
    }
  }

  /** Advances the expiry of instances missing from the server's list: marks them stale or drops them when due. */
  expire(nowMs: number): void {
    if (nowMs >= this.#settledAtMs) {
      for (const id of this.#missing) this.#protection.fail(id, nowMs);
      this.#missing.clear();
    }
    this.#protection.expire(nowMs);
  }

  /** The time at which a missing or stale instance next expires and `expire` must be called; `undefined` for never. */
  get nextExpiryMs(): number | undefined {
    const protectedMs = this.#protection.nextExpiryMs;
    if (this.#missing.size === 0) return protectedMs;
    return Math.min(this.#settledAtMs, protectedMs ?? Number.POSITIVE_INFINITY);
  }

  /** Returns the service's cached instances, stale ones included, unordered. Unchanged ones are the same objects. */
  views(): InstanceView[] {
    const live = Array.from(this.#protection.live(), ([, view]) => view);
    return live.concat(Array.from(this.#protection.stale(), ([, view]) => this.#staleView(view)));
  }

  #staleView(view: InstanceView): InstanceView {
    return getOrInsert(this.#staleViews, view, () => withState(view, "stale"));
  }
}
