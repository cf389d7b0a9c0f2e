import type { InstanceView, Random } from "@pipit/core";
import type { Clock } from "../system/clock.ts";
import type { EmptyProtectionOptions } from "../instances/empty-protection.ts";
import { backoffMs } from "./backoff.ts";
import type { FollowListener, RegistryDriver, RemoteEntry } from "./driver.ts";
import { KnownInstances } from "./known-instances.ts";
import type { RemoteRegistryEvent } from "./options.ts";

/** A connection that lasts for less, in milliseconds, counts as a failed one for the wait before the next. */
const steadyMs = 10_000;

/**
 * Longest time until a process is back at a server that is up again, in milliseconds: 5 s for a request that gets no answer because the server is
 * still starting, and 5 s until the next one.
 */
const returnMs = 10_000;

/** Options of {@link ServiceFollower}. */
export interface ServiceFollowerOptions {
  readonly service: string;
  readonly driver: RegistryDriver;
  /** Entries of this owner are left out: the registry knows its own instances first-hand. */
  readonly owner: string;
  readonly clock: Clock;
  readonly random: Random;
  readonly maxInstances: number;
  readonly emptyProtection: EmptyProtectionOptions | undefined;
  readonly onEvent: (event: RemoteRegistryEvent) => void;
  /** {@link ServiceFollower.instances} may have changed. */
  readonly onChange: () => void;
}

/** Follows a service at the server, again and again, and remembers what is known of it. */
export class ServiceFollower {
  readonly #options: ServiceFollowerOptions;
  readonly #known: KnownInstances;
  readonly #abort = new AbortController();
  readonly #failureListeners: ((error: unknown) => void)[] = [];
  #hasAnswer = false;
  /** Why the server gives no answer. */
  #failure: unknown;
  #failures = 0;
  #cancelExpiry: (() => void) | undefined;

  constructor(options: ServiceFollowerOptions) {
    this.#options = options;
    const { driver, emptyProtection } = options;
    this.#known = new KnownInstances({ settleMs: driver.ttlMs + returnMs, protection: emptyProtection });
  }

  /** The instances of others; `undefined` until the server has answered for the first time. */
  get instances(): InstanceView[] | undefined {
    return this.#hasAnswer ? this.#known.views() : undefined;
  }

  /** Why the server has not answered yet; `undefined` if it has, or nothing has failed so far. */
  get failure(): unknown {
    return this.#hasAnswer ? undefined : this.#failure;
  }

  start(): void {
    void this.#run(this.#abort.signal);
  }

  stop(): void {
    this.#abort.abort();
    this.#cancelExpiry?.();
  }

  /** Calls `listener` at the next failure. */
  onceFailed(listener: (error: unknown) => void): void {
    this.#failureListeners.push(listener);
  }

  async #run(signal: AbortSignal): Promise<void> {
    const { service, driver, clock, random, onEvent } = this.#options;
    const listener: FollowListener = {
      onEntries: (entries) => this.#onEntries(entries),
      onIgnored: (name, error) => onEvent({ type: "entryIgnored", service, name, error }),
    };
    let shortTries = 0;
    while (!signal.aborted) {
      const startedAtMs = clock.now();
      try {
        await driver.follow(service, listener, signal);
      } catch (error) {
        if (!signal.aborted) this.#onFailed(error);
      }
      if (signal.aborted) return;
      this.#known.interrupt();
      shortTries = clock.now() - startedAtMs < steadyMs ? shortTries + 1 : 0;
      await this.#wait(backoffMs(shortTries, random), signal);
    }
  }

  #onEntries(entries: readonly RemoteEntry[]): void {
    const { service, clock, onEvent, onChange, maxInstances: limit } = this.#options;
    if (this.#abort.signal.aborted) return;
    if (this.#failures > 0) onEvent({ type: "recovered", action: actionOf(service) });
    this.#failures = 0;
    const newest = newestById(entries, this.#options.owner);
    if (newest.length > limit) onEvent({ type: "tooManyInstances", service, found: newest.length, limit });
    this.#known.update(newest.slice(0, limit), clock.now());
    this.#hasAnswer = true;
    onChange();
    this.#scheduleExpiry();
  }

  #onFailed(error: unknown): void {
    this.#failures += 1;
    this.#failure = error;
    const action = actionOf(this.#options.service);
    this.#options.onEvent({ type: "failed", action, error, count: this.#failures });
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

/** The instances of others. If a process has restarted, its old entry may still be there: the newest generation counts. */
function newestById(entries: readonly RemoteEntry[], owner: string): InstanceView[] {
  const newest = new Map<string, RemoteEntry>();
  for (const entry of entries) {
    if (entry.owner === owner) continue;
    const { id, generation } = entry.instance;
    if ((newest.get(id)?.instance.generation ?? -1) < generation) newest.set(id, entry);
  }
  return Array.from(newest.values(), viewOf);
}

/** Drivers give the same object for an unchanged entry, so that one change in a large service costs little. */
const views = new WeakMap<RemoteEntry, InstanceView>();

function viewOf(entry: RemoteEntry): InstanceView {
  let view = views.get(entry);
  if (view === undefined) {
    view = Object.freeze({ ...entry.instance, state: entry.draining ? "draining" : "up" });
    views.set(entry, view);
  }
  return view;
}

function actionOf(service: string): string {
  return `follow "${service}"`;
}
