import type { RemoteEntry } from "../driver/index.ts";

/**
 * Finds the instances that were removed on purpose, in the lists that one connection to Nacos receives.
 *
 * Nacos hides a disabled instance, so an operator's order looks like any other absence. A server that has kept this
 * connection has not restarted, and one that lists an instance has not expired them all, so such a list is trusted.
 */
export class Removals {
  /** The ids in the last list that was not empty. */
  #listed: ReadonlySet<string> = new Set();

  /** Takes the next list, and returns the ids of the instances that it removes. */
  next(entries: readonly RemoteEntry[]): ReadonlySet<string> {
    if (entries.length === 0) return new Set();
    const before = this.#listed;
    this.#listed = new Set(entries.map(({ instance }) => instance.id));
    return new Set([...before].filter((id) => !this.#listed.has(id)));
  }
}
