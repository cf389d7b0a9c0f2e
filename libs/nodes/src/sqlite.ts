import { DatabaseSync } from "node:sqlite";
import { RpcError } from "pipit";

/** The part of SQLite that the stores use. */
export type Database = Pick<DatabaseSync, "exec" | "prepare" | "close">;

/**
 * How long a statement waits for another process's transaction, in milliseconds. It blocks the event loop, so the time is short. A
 * transaction here takes a tenth of a millisecond; one that takes longer than this belongs to a process that hangs.
 */
const busyMs = 250;

/** Several processes may create the tables at the same time, so opening is retried this often. */
const openAttempts = 40;

/** SQLite's result codes for a lock that another process holds. */
const lockedCodes = new Set([5, 6]);

/** Opens a database that several processes share, and creates its tables if they do not exist. */
export async function openDatabase(path: string, schema: string): Promise<Database> {
  const database = new DatabaseSync(path, { timeout: busyMs });
  for (let attempt = 1; ; attempt++) {
    try {
      // With a write-ahead log, reads go on during a write. NORMAL syncs the log only from time to time: a killed process loses nothing,
      // because the kernel has what it wrote, but after a power failure the last changes may be lost. See `durably`.
      database.exec("PRAGMA journal_mode = WAL; PRAGMA synchronous = NORMAL;");
      database.exec(schema);
      return database;
    } catch (error) {
      if (!isLocked(error) || attempt === openAttempts) throw error;
      await new Promise((resolve) => setTimeout(resolve, 25));
    }
  }
}

/**
 * Runs `work` as one exclusive transaction: all of its changes are made, or none. `work` is synchronous, so that no transaction stays open
 * over a turn of the event loop: a process that is frozen there would block all others.
 *
 * @throws RpcError `unavailable` if another process holds the database too long; nothing has changed then
 */
export function transaction<T>(database: Database, work: () => T): T {
  try {
    database.exec("BEGIN IMMEDIATE");
  } catch (error) {
    if (!isLocked(error)) throw error;
    throw new RpcError("unavailable", `The database was held by another process for ${busyMs} ms`, { cause: error });
  }
  try {
    const result = work();
    database.exec("COMMIT");
    return result;
  } catch (error) {
    database.exec("ROLLBACK");
    throw error;
  }
}

/** Runs `work`, whose transactions end with an fsync. On macOS only `fullfsync` also flushes the drive's cache. */
export function durably<T>(database: Database, work: () => T): T {
  database.exec("PRAGMA synchronous = FULL; PRAGMA fullfsync = ON");
  try {
    return work();
  } finally {
    database.exec("PRAGMA synchronous = NORMAL");
  }
}

/**
 * Refuses text that would come back as another one: SQLite cuts it at the character 0, which PostgreSQL does not take at all, and half of a
 * surrogate pair is no text.
 *
 * @throws RpcError `invalid_argument`
 */
export function checkText(...texts: readonly string[]): void {
  for (const text of texts) {
    if (!/[\0\p{Surrogate}]/u.test(text)) continue;
    throw new RpcError("invalid_argument", "Cannot store a text with the character 0 or half a character");
  }
}

function isLocked(error: unknown): boolean {
  return lockedCodes.has(((error as { readonly errcode?: number }).errcode ?? 0) & 0xff);
}
