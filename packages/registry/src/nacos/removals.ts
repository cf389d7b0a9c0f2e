import type { RemoteEntry } from "../driver/index.ts";

/**
 * Finds the instances that were removed on purpose, in the lists that one connection to Nacos receives.
 *
 * Nacos hides a disabled instance, so an operator's order looks like any other absence. A server that has kept this
 * connection has not restarted, and one that lists an instance has not expired them all, so such a list is trusted.
 */
export class Removals {
  /** The ids in the last complete list that was not empty, and in the incomplete lists since. */
  #listed = new Set<string>();

  /**
   * Takes the next list, and returns the ids of the instances that it removes. An incomplete list removes none, but
   * clients call its instances, so a later list can remove them.
   */
  next(entries: readonly RemoteEntry[], isComplete: boolean = true): ReadonlySet<string> {
    if (!isComplete || entries.length === 0) {
      for (const { instance } of entries) this.#listed.add(instance.id);
      return new Set();
    }
    const before = this.#listed;
    this.#listed = new Set(entries.map(({ instance }) => instance.id));
    return new Set([...before].filter((id) => !this.#listed.has(id)));
  }
}
