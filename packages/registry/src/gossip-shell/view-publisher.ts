import type { SnapshotHub } from "../instances/snapshot-hub.ts";
import type { Clock } from "../system/clock.ts";
import type { ServiceView } from "./service-view.ts";

/** Publishes each service's gossiped instances to its watchers, after changes and when stale instances expire. */
export class ViewPublisher {
  readonly #view: ServiceView;
  readonly #hub: SnapshotHub;
  readonly #clock: Clock;
  readonly #watched = new Set<string>();
  /** Changed services that nobody watches. Building a list takes a sort, so it waits until somebody asks. */
  readonly #deferred = new Set<string>();
  #expiryAtMs: number | undefined;
  #cancelExpiry: (() => void) | undefined;

  constructor(view: ServiceView, hub: SnapshotHub, clock: Clock) {
    this.#view = view;
    this.#hub = hub;
    this.#clock = clock;
  }

  publish(): void {
    for (const service of this.#view.takeChanged()) {
      this.#deferred.add(service);
      // A service that is gone is published at once, so that nothing of it is kept.
      if (this.#watched.has(service) || !this.#view.has(service)) this.flush(service);
    }
    this.#scheduleExpiry();
  }

  /** Brings the published list of a service up to date. */
  flush(service: string): void {
    if (this.#deferred.delete(service)) this.#hub.publish(service, this.#view.instances(service));
  }

  setWatched(service: string, isWatched: boolean): void {
    if (isWatched) this.#watched.add(service);
    else this.#watched.delete(service);
    this.flush(service);
  }

  stop(): void {
    this.#cancelExpiry?.();
  }

  #scheduleExpiry(): void {
    const atMs = this.#view.nextExpiryMs;
    if (atMs === this.#expiryAtMs || this.#hub.closed) return;
    this.#cancelExpiry?.();
    this.#expiryAtMs = atMs;
    if (atMs === undefined) return;
    this.#cancelExpiry = this.#clock.after(Math.max(0, atMs - this.#clock.now()), () => {
      this.#expiryAtMs = undefined;
      this.#view.expire(this.#clock.now());
      this.publish();
    });
  }
}
