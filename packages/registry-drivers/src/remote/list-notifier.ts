import { afterReads } from "@pipit/registry/internal";
import type { RemoteEntry, WatchListener } from "./driver.ts";

/** The most entries of a service whose watchers get a list for every event. */
const maxUnbatchedEntries = 200;
/** The share of a service that a batch may remove. Far below the half that counts as a mass removal. */
const maxRemovedShare = 0.1;

/** Builds the arguments of {@link WatchListener.onEntries}. */
type BuildList = () => [entries: RemoteEntry[], leaving: Set<string>];

/**
 * Turns a server's events into lists for a watch's listener. The cost of a list grows with the service, so a large
 * service gets one list for a batch: the events of one event loop turn.
 *
 * The listener judges a removal by comparing two lists. So a batch must not turn separate crashes into a mass removal,
 * nor a graceful shutdown into a crash.
 */
export class ListNotifier {
  readonly #listener: WatchListener;
  readonly #buildList: BuildList;
  /** Ids of the instances that shut down gracefully since the last list, which may still show them as up. */
  readonly #left = new Set<string>();
  /** How many more entries this batch may remove. Negative if the service is too small for batches. */
  #removalBudget = -1;
  #hasBatch = false;

  constructor(listener: WatchListener, buildList: BuildList) {
    this.#listener = listener;
    this.#buildList = buildList;
  }

  /**
   * Applies one event, and notifies the listener at the latest once the events that have already arrived are read.
   * An event that removes too much for any batch gets a list of its own.
   *
   * @param removedCount the number of entries that `change` removes
   */
  apply(removedCount: number, change: () => void): void {
    if (removedCount > this.#removalBudget) this.flush();
    change();
    this.#removalBudget -= removedCount;
    if (this.#removalBudget < 0) return this.notify();
    if (!this.#hasBatch) afterReads(() => this.flush());
    this.#hasBatch = true;
  }

  /** Records the last state of a removed entry, which no list may have shown. */
  noteRemoved({ instance, draining }: RemoteEntry): void {
    if (draining) this.#left.add(instance.id);
  }

  /** Ends the batch, if there is one. Call it when a watch ends, since a later list would be taken for a recovery. */
  flush(): void {
    if (this.#hasBatch) this.notify();
  }

  /** Passes the current list to the listener. */
  notify(): void {
    const [entries, leaving] = this.#buildList();
    // An instance that has restarted under its id is not leaving.
    if (this.#left.size > 0) for (const { instance } of entries) this.#left.delete(instance.id);
    for (const id of this.#left) leaving.add(id);
    this.#left.clear();
    const usedCount = Math.min(entries.length, this.#listener.maxInstances ?? Number.POSITIVE_INFINITY);
    this.#removalBudget = entries.length > maxUnbatchedEntries ? maxRemovedShare * usedCount : -1;
    this.#hasBatch = false;
    this.#listener.onEntries(entries, leaving);
  }
}
