import type { RemoteEntry } from "../driver/index.ts";

/**
 * Finds the instances that were removed on purpose, in the lists that one connection to Nacos receives.
 *
 * Nacos hides a disabled instance, so an operator's order looks like any other absence. A server that has kept this
 * connection has not restarted, and one that lists an instance has not expired them all, so such a list is trusted.
 */
export class Removals {
  /** The `host:port` of each instance that was listed and has not been removed since, by id. */
  #known = new Map<string, string>();

  /**
   * Takes the next list, and returns the ids of the instances that it removes.
   *
   * @param pending the `host:port` addresses whose absence from this list proves nothing; a later list can remove them
   */
  next(entries: readonly RemoteEntry[], pending: ReadonlySet<string> = new Set()): ReadonlySet<string> {
    const removed = new Set<string>();
    if (entries.length === 0) return removed;
    const known = new Map(entries.map(({ instance: { id, host, port } }) => [id, `${host}:${port}`]));
    const listed = new Set(known.values());
    for (const [id, address] of this.#known) {
      if (known.has(id)) continue;
      if (pending.has(address) && !listed.has(address)) known.set(id, address);
      else removed.add(id);
    }
    this.#known = known;
    return removed;
  }
}
