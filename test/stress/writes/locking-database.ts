import { memoryDatabase } from "../../../packages/conformance/test/support/memory-database.ts";

type Database = ReturnType<typeof memoryDatabase>;

/** A reply table for several stores. As in PostgreSQL, an insert waits for the transaction that has inserted its id. */
export function lockingDatabase(): Database {
  const database = memoryDatabase();
  /** When each transaction ends. */
  const ends = new WeakMap<object, Promise<unknown>>();
  /** By row id, the end of the transaction that holds its lock. */
  const locks = new Map<string, Promise<unknown>>();
  return {
    ...database,
    transaction(run, ...rest) {
      let end = (): void => undefined;
      const ended = new Promise<void>((resolve) => (end = resolve));
      const result = database.transaction((writes) => (ends.set(writes as object, ended), run(writes)), ...rest);
      return Promise.resolve(result).finally(end);
    },
    async insert(writes, row) {
      const ended = ends.get(writes) as Promise<unknown>;
      // A transaction may insert an id twice, and must not wait for itself.
      if (!writes.has(row.id)) {
        const before = locks.get(row.id);
        locks.set(row.id, ended);
        await before;
      }
      return database.insert(writes, row);
    },
  };
}
