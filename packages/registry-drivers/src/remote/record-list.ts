import type { WatchListener } from "./driver.ts";

/** Parses the lists of a server that sends all records after each change. A record is parsed, and reported, once. */
export class RecordList<R, T> {
  readonly #listener: Pick<WatchListener, "onIgnored">;
  readonly #nameOf: (record: R) => string;
  readonly #parse: (record: R) => T | undefined;
  /** The results for the previous list, by the keys of their records. */
  #known = new Map<unknown, T | undefined>();

  /** @param parse returns undefined to skip a record. If it throws, the listener is notified too. */
  constructor(
    listener: Pick<WatchListener, "onIgnored">,
    nameOf: (record: R) => string,
    parse: (record: R) => T | undefined,
  ) {
    this.#listener = listener;
    this.#nameOf = nameOf;
    this.#parse = parse;
  }

  /** @param keyOf returns the same value for a record as long as it is unchanged */
  parse(records: readonly R[], keyOf: (record: R) => unknown = JSON.stringify): T[] {
    const known = new Map<unknown, T | undefined>();
    for (const record of records) {
      const key = keyOf(record);
      try {
        known.set(key, this.#known.has(key) ? this.#known.get(key) : this.#parse(record));
      } catch (error) {
        known.set(key, undefined);
        this.#listener.onIgnored(this.#nameOf(record), error);
      }
    }
    this.#known = known;
    return [...known.values()].filter((result) => result !== undefined);
  }
}
