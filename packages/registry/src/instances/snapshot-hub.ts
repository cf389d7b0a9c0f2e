import type { InstanceView, Snapshot, WatchOptions } from "@pipit/core";
import { assertService } from "./instance.ts";

/** A process that needs more iterators probably does not close them. */
const defaultMaxWatchers = 100_000;

/** Options of {@link SnapshotHub}. */
export interface SnapshotHubOptions {
  /** Most open iterators; `watch` refuses further ones. Default 100,000. */
  readonly maxWatchers?: number | undefined;
  /** Called with `true` when the first iterator of a service opens, and with `false` after the last one has closed. */
  readonly onWatched?: ((service: string, watched: boolean) => void) | undefined;
  /**
   * Whether a service that was never published is taken for empty. If not, its first snapshot waits until it is published, or until
   * {@link SnapshotHub.assumeEmpty}. Default true.
   */
  readonly unpublishedIsEmpty?: boolean | undefined;
  /** Throws for a service that the registry cannot look up, though its name is well-formed. */
  readonly assertService?: ((service: string) => void) | undefined;
}

interface Topic {
  snapshot: Snapshot | undefined;
  readonly watchers: Set<Watcher>;
}

/**
 * Has the current snapshot of each service, and the iterators that follow it. All registries use it for `watch` and `list`.
 *
 * An iterator keeps no snapshots, only the last revision that it has returned. So a slow reader uses no memory, and always gets the newest
 * snapshot. All services share one counter for revisions, so that they rise even if a service is forgotten and comes back. Readers
 * run in later microtasks, never inside `publish`.
 */
export class SnapshotHub {
  readonly #topics = new Map<string, Topic>();
  readonly #maxWatchers: number;
  readonly #onWatched: ((service: string, watched: boolean) => void) | undefined;
  readonly #assertService: ((service: string) => void) | undefined;
  #unpublishedIsEmpty: boolean;
  #revision = 0;
  #watcherCount = 0;
  #closed = false;

  constructor(options: SnapshotHubOptions = {}) {
    this.#maxWatchers = options.maxWatchers ?? defaultMaxWatchers;
    this.#onWatched = options.onWatched;
    this.#assertService = options.assertService;
    this.#unpublishedIsEmpty = options.unpublishedIsEmpty ?? true;
  }

  /** Whether {@link SnapshotHub.close} was called. */
  get closed(): boolean {
    return this.#closed;
  }

  /**
   * Makes `instances` the current snapshot of `service`. Sorts and freezes the array. Does nothing if the objects in it are the same as
   * before.
   */
  publish(service: string, instances: InstanceView[]): void {
    if (this.#closed) return;
    let topic = this.#topics.get(service);
    instances.sort((a, b) => (a.id < b.id ? -1 : a.id > b.id ? 1 : 0));
    if (topic?.snapshot !== undefined && isSame(topic.snapshot.instances, instances)) return;
    const snapshot = createSnapshot(++this.#revision, instances);
    if (topic === undefined) {
      // Nobody waits for it, and an unknown service counts as empty anyway.
      if (instances.length === 0 && this.#unpublishedIsEmpty) return;
      topic = { snapshot, watchers: new Set() };
      this.#topics.set(service, topic);
    }
    topic.snapshot = snapshot;
    for (const watcher of topic.watchers) watcher.wake(snapshot);
    this.#forgetIfIdle(service, topic);
  }

  /** From now on services that were never published count as empty. Iterators that wait for one get an empty snapshot. */
  assumeEmpty(): void {
    this.#unpublishedIsEmpty = true;
    for (const [service, topic] of this.#topics) if (topic.snapshot === undefined) this.publish(service, []);
  }

  /** Forgets the snapshot of a service that has no iterators, because it will not be kept up to date. */
  forget(service: string): void {
    const topic = this.#topics.get(service);
    if (topic !== undefined && topic.watchers.size === 0) this.#topics.delete(service);
  }

  /** The current snapshot; `undefined` if nothing is known yet. */
  current(service: string): Snapshot | undefined {
    const known = this.#topics.get(service)?.snapshot;
    return known ?? (this.#unpublishedIsEmpty ? createSnapshot(this.#revision, []) : undefined);
  }

  /** See `Registry.watch`. */
  watch(service: string, options: WatchOptions = {}): AsyncIterable<Snapshot> {
    assertService(service);
    this.#assertService?.(service);
    this.assertOpen(`watch service "${service}"`);
    return { [Symbol.asyncIterator]: () => new Watcher(this.#port(service), options.signal) };
  }

  /**
   * See `Registry.list`. If nothing is known yet, watches the service until its first snapshot. `onWait` is then called once the service is
   * watched, with a function that ends the wait with an error.
   */
  async list(service: string, onWait?: (fail: (error: Error) => void) => void): Promise<Snapshot> {
    assertService(service);
    const action = `list service "${service}"`;
    this.assertOpen(action);
    const known = this.current(service);
    if (known !== undefined) return known;
    const abort = new AbortController();
    const iterator = this.watch(service, { signal: abort.signal })[Symbol.asyncIterator]();
    const first = iterator.next();
    onWait?.((error) => abort.abort(error));
    const result = await first;
    await iterator.return?.();
    if (result.done !== true) return result.value;
    this.assertOpen(action);
    throw abort.signal.reason;
  }

  /** @throws Error if the hub is closed. Its message begins with "Cannot" and the `action`. */
  assertOpen(action: string): void {
    if (this.#closed) throw new Error(`Cannot ${action}: the registry is closed`);
  }

  /** Ends all iterators. May be called again. */
  close(): void {
    if (this.#closed) return;
    this.#closed = true;
    for (const topic of this.#topics.values()) for (const watcher of topic.watchers) watcher.end();
    this.#topics.clear();
  }

  #port(service: string): WatchPort {
    return {
      open: (watcher) => {
        if (this.#closed) return false;
        if (this.#watcherCount >= this.#maxWatchers) {
          throw new Error(`Cannot watch service "${service}": ${this.#watcherCount} watchers are open, the limit`);
        }
        let topic = this.#topics.get(service);
        if (topic === undefined) {
          // Kept from now on: an empty snapshot created later would have a higher revision, and look like a change.
          topic = { snapshot: this.current(service), watchers: new Set() };
          this.#topics.set(service, topic);
        }
        topic.watchers.add(watcher);
        this.#watcherCount += 1;
        if (topic.watchers.size === 1) this.#onWatched?.(service, true);
        return true;
      },
      close: (watcher) => {
        const topic = this.#topics.get(service);
        if (topic === undefined || !topic.watchers.delete(watcher)) return;
        this.#watcherCount -= 1;
        if (topic.watchers.size > 0) return;
        if (!this.#closed) this.#onWatched?.(service, false);
        this.#forgetIfIdle(service, topic);
      },
      current: () => this.current(service),
    };
  }

  #forgetIfIdle(service: string, topic: Topic): void {
    if (topic.watchers.size > 0) return;
    if (topic.snapshot === undefined || (this.#unpublishedIsEmpty && topic.snapshot.instances.length === 0)) {
      this.#topics.delete(service);
    }
  }
}

/** What a {@link Watcher} calls in its hub. */
interface WatchPort {
  open(watcher: Watcher): boolean;
  close(watcher: Watcher): void;
  current(): Snapshot | undefined;
}

type WatcherState = "new" | "open" | "ended";

/** An iterator over the snapshots of one service. */
class Watcher implements AsyncIterator<Snapshot, undefined> {
  readonly #port: WatchPort;
  readonly #signal: AbortSignal | undefined;
  #state: WatcherState = "new";
  #seenRevision = -1;
  #waiting: ((result: IteratorResult<Snapshot, undefined>) => void) | undefined;

  constructor(port: WatchPort, signal: AbortSignal | undefined) {
    this.#port = port;
    this.#signal = signal;
  }

  /** Not an async function: that would wrap the promise in another one, and delay each reader by three microtasks at each change. */
  next(): Promise<IteratorResult<Snapshot, undefined>> {
    return new Promise((resolve) => {
      if (this.#state === "new") this.#open();
      if (this.#state === "ended") return resolve(done);
      if (this.#waiting !== undefined) {
        throw new Error("Cannot ask for the next snapshot: the previous next() has not settled yet");
      }
      const current = this.#port.current();
      if (current === undefined || current.revision <= this.#seenRevision) {
        this.#waiting = resolve;
        return;
      }
      this.#seenRevision = current.revision;
      resolve({ done: false, value: current });
    });
  }

  async return(): Promise<IteratorResult<Snapshot, undefined>> {
    this.end();
    return done;
  }

  wake(snapshot: Snapshot): void {
    const resolve = this.#waiting;
    if (resolve === undefined) return;
    this.#waiting = undefined;
    this.#seenRevision = snapshot.revision;
    resolve({ done: false, value: snapshot });
  }

  readonly end = (): void => {
    if (this.#state === "open") {
      this.#signal?.removeEventListener("abort", this.end);
      this.#port.close(this);
    }
    this.#state = "ended";
    this.#waiting?.(done);
    this.#waiting = undefined;
  };

  #open(): void {
    if (this.#signal?.aborted === true || !this.#port.open(this)) {
      this.#state = "ended";
      return;
    }
    this.#state = "open";
    this.#signal?.addEventListener("abort", this.end, { once: true });
  }
}

const done: IteratorResult<never, undefined> = { done: true, value: undefined };

function createSnapshot(revision: number, instances: InstanceView[]): Snapshot {
  return Object.freeze({ revision, instances: Object.freeze(instances) });
}

function isSame(before: readonly InstanceView[], after: readonly InstanceView[]): boolean {
  return before.length === after.length && before.every((instance, index) => instance === after[index]);
}
