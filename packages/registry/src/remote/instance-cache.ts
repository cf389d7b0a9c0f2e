import type { InstanceView } from "@pipit/core";
import { EmptyProtection, type EmptyProtectionOptions } from "../instances/empty-protection.ts";

/** Options of {@link InstanceCache}. */
export interface InstanceCacheOptions {
  /** How long missing instances stay after an outage of the server, in milliseconds. */
  readonly settleMs: number;
  readonly protection?: EmptyProtectionOptions | undefined;
}

/**
 * The cached instances of one service, built from a registry server's lists.
 *
 * After an outage, the server may have lost its data or expired every session, until processes re-register. So after an
 * outage, or when more than half of a service vanishes at once, missing instances are kept for `settleMs`. If most are
 * still missing then, they become `stale` ({@link EmptyProtection}). Draining instances are removed immediately.
 */
export class InstanceCache {
  readonly #settleMs: number;
  readonly #protection: EmptyProtection<InstanceView>;
  /** Instances missing from the list since an outage. */
  readonly #missing = new Set<string>();
  readonly #staleViews = new WeakMap<InstanceView, InstanceView>();
  #settledAtMs = 0;
  #isInterrupted = false;

  constructor({ settleMs, protection }: InstanceCacheOptions) {
    this.#settleMs = settleMs;
    this.#protection = new EmptyProtection(protection);
  }

  /** The connection to the server was lost. */
  interrupt(): void {
    this.#isInterrupted = true;
  }

  /** The server has sent the whole list. Ids must be unique in it. */
  update(instances: readonly InstanceView[], nowMs: number): void {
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
    const vanished = Array.from(known.values()).filter(
      ({ id, state }) => state !== "draining" && !this.#missing.has(id),
    );
    if (vanished.length > knownCount / 2) this.#settledAtMs = Math.max(this.#settledAtMs, nowMs + this.#settleMs);
    for (const [id, { state }] of known) {
      if (state !== "draining" && nowMs < this.#settledAtMs) this.#missing.add(id);
      else this.#protection.fail(id, nowMs);
    }
  }

  /** Drops expired instances. */
  expire(nowMs: number): void {
    if (nowMs >= this.#settledAtMs) {
      for (const id of this.#missing) this.#protection.fail(id, nowMs);
      this.#missing.clear();
    }
    this.#protection.expire(nowMs);
  }

  /** When to call {@link InstanceCache.expire} next; `undefined` for never. */
  get nextExpiryMs(): number | undefined {
    const protectedMs = this.#protection.nextExpiryMs;
    if (this.#missing.size === 0) return protectedMs;
    return Math.min(this.#settledAtMs, protectedMs ?? Number.POSITIVE_INFINITY);
  }

  /** All instances, unordered. Unchanged instances keep their object identity. */
  views(): InstanceView[] {
    const live = Array.from(this.#protection.live(), ([, view]) => view);
    return live.concat(Array.from(this.#protection.stale(), ([, view]) => this.#staleView(view)));
  }

  #staleView(view: InstanceView): InstanceView {
    let stale = this.#staleViews.get(view);
    if (stale === undefined) {
      stale = Object.freeze({ ...view, state: "stale" });
      this.#staleViews.set(view, stale);
    }
    return stale;
  }
}
