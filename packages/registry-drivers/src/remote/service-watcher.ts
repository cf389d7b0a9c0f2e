import type { InstanceView, Random } from "@pipit/core";
import { getOrInsert } from "@pipit/core/internal";
import type { Clock, EmptyProtectionOptions } from "@pipit/registry";
import { withState } from "@pipit/registry/internal";
import { backoffMs } from "./backoff.ts";
import { type RegistryDriver, RegistryRefusal, type RemoteEntry, type WatchListener } from "./driver.ts";
import { InstanceCache } from "./instance-cache.ts";
import type { RemoteRegistryEvent } from "./options.ts";
import type { OwnListing } from "./own-instance.ts";

/** A connection that lasts less than this many milliseconds counts as a failure for the backoff. */
const steadyMs = 10_000;

/**
 * Maximum time for a process to reconnect to a recovered server, in milliseconds: a 5 s request timeout while the
 * server starts, plus 5 s of backoff.
 */
const returnMs = 10_000;

/** Options of {@link ServiceWatcher}. */
export interface ServiceWatcherOptions {
  readonly service: string;
  readonly driver: RegistryDriver;
  /** Id of the local registry. Entries that it wrote are not cached, because it knows which of them are alive. */
  readonly owner: string;
  readonly clock: Clock;
  readonly random: Random;
  readonly maxInstances: number;
  readonly emptyProtection: EmptyProtectionOptions | undefined;
  readonly onEvent: (event: RemoteRegistryEvent) => void;
  /** Called when the cached instances of the watched service may have changed. */
  readonly onChange: () => void;
}

/** Watches one service on the server, reconnecting with backoff, and caches its instances. */
export class ServiceWatcher {
  readonly #options: ServiceWatcherOptions;
  readonly #known: InstanceCache;
  readonly #abort = new AbortController();
  readonly #failureListeners: ((error: unknown) => void)[] = [];
  #ownListing: OwnListing | undefined;
  /** The most recent error from watching this service on the registry server. */
  #failure: unknown;
  #failures = 0;
  #cancelExpiry: (() => void) | undefined;

  constructor(options: ServiceWatcherOptions) {
    this.#options = options;
    const { driver, emptyProtection } = options;
    const { ttlMs, hasDurableLists } = driver;
    this.#known = new InstanceCache({ settleMs: ttlMs + returnMs, protection: emptyProtection, hasDurableLists });
  }

  /** The instances of other processes; `undefined` until the server's first response. */
  get instances(): InstanceView[] | undefined {
    return this.#ownListing === undefined ? undefined : this.#known.views();
  }

  /** What the server's latest list says about this process's instances; `undefined` until its first response. */
  get ownListing(): OwnListing | undefined {
    return this.#ownListing;
  }

  /** The latest error of a watch that the registry server has never answered; otherwise `undefined`. */
  get failure(): unknown {
    return this.#ownListing === undefined ? this.#failure : undefined;
  }

  /** Whether {@link instances} has one with this id. */
  has(id: string): boolean {
    return this.#known.has(id);
  }

  start(): void {
    void this.#run(this.#abort.signal);
  }

  stop(): void {
    this.#abort.abort();
    this.#cancelExpiry?.();
  }

  /** Calls `listener` at the next failure, unless another of the driver's servers may still answer. */
  onceFailed(listener: (error: unknown) => void): void {
    this.#failureListeners.push(listener);
  }

  async #run(signal: AbortSignal): Promise<void> {
    const { service, driver, clock, random, onEvent } = this.#options;
    const listener: WatchListener = {
      onEntries: (entries, leaving) => this.#onEntries(entries, leaving),
      onIgnored: (name, error) => onEvent({ type: "entryIgnored", service, name, error }),
      maxInstances: this.#options.maxInstances,
    };
    let shortTries = 0;
    while (!signal.aborted) {
      const startedAtMs = clock.now();
      let failure: unknown;
      try {
        await driver.watch(service, listener, signal);
      } catch (error) {
        failure = error;
        if (!signal.aborted) this.#onFailed(error);
      }
      if (signal.aborted) return;
      this.#known.interrupt();
      shortTries = clock.now() - startedAtMs < steadyMs ? shortTries + 1 : 0;
      await this.#wait(backoffMs(shortTries, random, failure), signal);
    }
  }

  #onEntries(entries: readonly RemoteEntry[], leaving: ReadonlySet<string> | undefined): void {
    const { service, owner, clock, onEvent, onChange, maxInstances: limit } = this.#options;
    if (this.#abort.signal.aborted) return;
    if (this.#failures > 0) onEvent({ type: "recovered", action: actionOf(service) });
    this.#failures = 0;
    const newest = newestById(entries, owner);
    if (newest.length > limit) onEvent({ type: "tooManyInstances", service, found: newest.length, limit });
    this.#known.update(newest.slice(0, limit), clock.now(), leaving);
    this.#ownListing = { listed: entries.filter((entry) => entry.owner === owner).map(viewOf), leaving };
    onChange();
    this.#scheduleExpiry();
  }

  #onFailed(error: unknown): void {
    this.#failures += 1;
    this.#failure = error;
    const action = actionOf(this.#options.service);
    this.#options.onEvent({ type: "failed", action, error, count: this.#failures });
    const hasUntriedServer = this.#failures < (this.#options.driver.serverCount ?? 1);
    if (hasUntriedServer && !(error instanceof RegistryRefusal)) return;
    for (const listener of this.#failureListeners.splice(0)) listener(error);
  }

  #scheduleExpiry(): void {
    const { clock, onChange } = this.#options;
    this.#cancelExpiry?.();
    const atMs = this.#known.nextExpiryMs;
    if (atMs === undefined) return;
    this.#cancelExpiry = clock.after(Math.max(0, atMs - clock.now()), () => {
      this.#known.expire(clock.now());
      onChange();
      this.#scheduleExpiry();
    });
  }

  #wait(ms: number, signal: AbortSignal): Promise<void> {
    return new Promise((resolve) => {
      const end = (): void => {
        cancel();
        signal.removeEventListener("abort", end);
        resolve();
      };
      const cancel = this.#options.clock.after(ms, end);
      signal.addEventListener("abort", end);
    });
  }
}

/** Returns other processes' instances. After a restart the old entry may remain, so the newest generation wins. */
export function newestById(entries: readonly RemoteEntry[], owner: string): InstanceView[] {
  const newest = new Map<string, RemoteEntry>();
  for (const entry of entries) {
    if (entry.owner === owner) continue;
    const { id, generation } = entry.instance;
    if ((newest.get(id)?.instance.generation ?? -1) < generation) newest.set(id, entry);
  }
  return [...newest.values()].map(viewOf);
}

/** The `InstanceView` for each server entry. Drivers reuse unchanged entries, so a change in a big service is cheap. */
const views = new WeakMap<RemoteEntry, InstanceView>();

function viewOf(entry: RemoteEntry): InstanceView {
  return getOrInsert(views, entry, () => withState(entry.instance, entry.draining ? "draining" : "up"));
}

/** The `action` in the events of a service's watcher. */
export function actionOf(service: string): string {
  return `follow "${service}"`;
}
