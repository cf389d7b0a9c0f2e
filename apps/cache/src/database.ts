import { type Database as Sqlite, openDatabase, transaction } from "@pipit/nodes/sqlite";
import { RpcError } from "pipit";
import type { Entry } from "./contracts.ts";

/** The maximum number of changed keys reported to a node. A node that missed more clears its cache. */
export const maxChanges = 1000;

/** What a node learns when it renews its lease. */
export interface News {
  /** The last write. */
  readonly version: number;
  /** The keys written after the version that the node knew; undefined if they are too many. */
  readonly keys: readonly string[] | undefined;
}

/** A committed write. */
export interface Commit {
  readonly version: number;
  /** The nodes that had a lease at that moment. */
  readonly holders: readonly string[];
}

/** The error of a conditional write whose key has another version. */
export function versionConflict(): RpcError {
  return new RpcError("aborted", "The key was written since its version was read");
}

/**
 * The database behind the cache. It also keeps the leases, as it is the one place that all nodes agree on. Writes and renewals happen one
 * after the other: a renewal either reports a write, or is seen by it.
 */
export interface Database {
  read(key: string): Promise<Entry>;
  /** Writes a value. @throws RpcError `aborted` if `ifVersion` is given and the key has another version */
  write(key: string, value: string, ifVersion?: number): Promise<Commit>;
  /** Begins or extends a lease. `known` is the version up to which the holder has dropped everything that was written. */
  renew(holder: string, known: number): Promise<News>;
  /** Holders that have not said yet that they know of this write. */
  behind(version: number): Promise<readonly string[]>;
  /** Ends a lease. */
  release(holder: string): Promise<void>;
  /** Ends the leases that were not renewed since this write. */
  expire(version: number): Promise<void>;
  close(): Promise<void>;
}

const schema = `
CREATE TABLE IF NOT EXISTS entry (key TEXT PRIMARY KEY, value TEXT NOT NULL, version INTEGER NOT NULL) STRICT;
CREATE UNIQUE INDEX IF NOT EXISTS entry_version ON entry (version);
-- renewed: the last write when the lease was renewed. known: the last write that its holder knew then.
CREATE TABLE IF NOT EXISTS lease (holder TEXT PRIMARY KEY, renewed INTEGER NOT NULL, known INTEGER NOT NULL) STRICT;`;

/** A file that the nodes of one machine share. */
export async function openSqlite(path: string): Promise<Database> {
  return sqliteDatabase(await openDatabase(path, schema));
}

function sqliteDatabase(sqlite: Sqlite): Database {
  const select = sqlite.prepare("SELECT value, version FROM entry WHERE key = ?");
  const last = sqlite.prepare("SELECT coalesce(max(version), 0) AS version FROM entry");
  const upsert = sqlite.prepare(
    "INSERT INTO entry VALUES (?, ?, ?) ON CONFLICT (key) DO UPDATE SET value = excluded.value, version = excluded.version",
  );
  const written = sqlite.prepare(`SELECT key FROM entry WHERE version > ? LIMIT ${maxChanges + 1}`);
  const holders = sqlite.prepare("SELECT holder FROM lease");
  const behind = sqlite.prepare("SELECT holder FROM lease WHERE known < ?");
  const renew = sqlite.prepare(
    "INSERT INTO lease VALUES (?, ?, ?) ON CONFLICT (holder) DO UPDATE SET renewed = excluded.renewed, known = excluded.known",
  );
  const release = sqlite.prepare("DELETE FROM lease WHERE holder = ?");
  const expire = sqlite.prepare("DELETE FROM lease WHERE renewed < ?");
  const lastVersion = (): number => (last.get() as { version: number }).version;
  const names = (rows: unknown): string[] => (rows as { holder: string }[]).map(({ holder }) => holder);

  return {
    async read(key) {
      const row = select.get(key) as Entry | undefined;
      return row === undefined ? { value: null, version: 0 } : { value: row.value, version: row.version };
    },
    write: async (key, value, ifVersion) =>
      transaction(sqlite, () => {
        const current = (select.get(key) as Entry | undefined)?.version ?? 0;
        if (ifVersion !== undefined && ifVersion !== current) throw versionConflict();
        const version = lastVersion() + 1;
        upsert.run(key, value, version);
        return { version, holders: names(holders.all()) };
      }),
    renew: async (holder, known) =>
      transaction(sqlite, () => {
        const version = lastVersion();
        const keys = (written.all(known) as { key: string }[]).map(({ key }) => key);
        renew.run(holder, version, known);
        return { version, keys: keys.length > maxChanges ? undefined : keys };
      }),
    behind: async (version) => names(behind.all(version)),
    release: async (holder) => void release.run(holder),
    expire: async (version) => void expire.run(version),
    close: async () => sqlite.close(),
  };
}
