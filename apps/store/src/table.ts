import { createHash, randomUUID } from "node:crypto";
import { checkText, type Database, durably, openDatabase, transaction } from "@pipit/nodes/sqlite";
import { RpcError } from "pipit";
import type { Batch, Position, Row } from "./contracts.ts";

/*
 * One node's copy of the table. Of two writes of a row the later one wins, by (time, node), everywhere: so copies that got the same writes are
 * equal, in whichever order and however often they came. A node's clock is never behind what it has seen, so a write that follows another
 * one wins over it, even if the machine's clock is slow.
 */

/** Rows are compared in groups, so that few are sent when few differ. */
export const bucketCount = 256;
/** Most rows in one message. */
const batchRows = 500;
/**
 * Longest row, id and value together, and also all rows of a message, in UTF-16 units. Each takes up to 3 bytes, so a message stays below
 * Pipit's limit of 4 MiB. A row that no message can carry would never reach the other nodes.
 */
export const maxLength = 1_000_000;

const schema = `
CREATE TABLE IF NOT EXISTS entry (
  id TEXT PRIMARY KEY, value TEXT,
  time INTEGER NOT NULL CHECK (time BETWEEN 0 AND ${Number.MAX_SAFE_INTEGER}),
  node TEXT NOT NULL, sum TEXT NOT NULL,
  bucket INTEGER NOT NULL,
  -- Place in this node's own stream of changes.
  number INTEGER NOT NULL
) STRICT;
CREATE UNIQUE INDEX IF NOT EXISTS entry_number ON entry (number);
CREATE INDEX IF NOT EXISTS entry_bucket ON entry (bucket, id);
-- How far this node has read the streams of the others.
CREATE TABLE IF NOT EXISTS progress (peer TEXT PRIMARY KEY, file TEXT NOT NULL, number INTEGER NOT NULL) STRICT;
CREATE TABLE IF NOT EXISTS file (name TEXT NOT NULL) STRICT;`;

const columns = "id, value, time, node, sum";

export class Table {
  readonly #node: string;
  readonly #database: Database;
  readonly #file: string;
  readonly #now: () => number;
  readonly #statements: ReturnType<typeof prepare>;
  #clock: number;
  #number: number;
  /** Called after each change. */
  onChange = (): void => {};

  /** @param now milliseconds since 1970 */
  static async open(path: string, node: string, now: () => number = Date.now): Promise<Table> {
    return new Table(await openDatabase(path, schema), node, now);
  }

  private constructor(database: Database, node: string, now: () => number) {
    this.#database = database;
    this.#node = node;
    this.#now = now;
    this.#statements = prepare(database);
    const [file] = database.prepare("SELECT name FROM file").all() as { name: string }[];
    this.#file = file?.name ?? randomUUID();
    if (file === undefined) database.prepare("INSERT INTO file VALUES (?)").run(this.#file);
    const last = database.prepare("SELECT max(number) AS number FROM entry").get() as { number: number | null };
    this.#number = last.number ?? 0;
    this.#clock = 0;
    const rows = database.prepare(`SELECT ${columns} FROM entry ORDER BY time DESC`).iterate() as Iterable<Row>;
    for (const row of rows) {
      // A damaged time may be far in the future, where all that is written here would follow it.
      if (!isSound(row)) continue;
      this.#clock = row.time;
      break;
    }
  }

  /** A row as it was written. One that is damaged here is missing until it comes again. */
  get(id: string): Row | undefined {
    const row = this.#statements.one.get(id) as Row | undefined;
    return row !== undefined && isSound(row) ? plain(row) : undefined;
  }

  /** Writes a row here. Null deletes it. @throws RpcError `invalid_argument` if no other node could get it */
  put(id: string, value: string | null): void {
    this.commit([this.stamp(id, value)]);
  }

  /** The first half of {@link put}: gives a write its timestamp. {@link commit} stores the row. */
  stamp(id: string, value: string | null): Row {
    checkText(id, value ?? "");
    if (id.length + (value?.length ?? 0) > maxLength) {
      throw new RpcError("invalid_argument", `A row has at most ${maxLength} characters, its id included`);
    }
    this.#clock = Math.max(this.#clock + 1, Math.round(this.#now() * 1000));
    return signed({ id, value, time: this.#clock, node: this.#node });
  }

  /** Stores this node's own writes, with one fsync. Replicated rows need none: the node that wrote them has them. */
  commit(rows: readonly Row[]): void {
    durably(this.#database, () => this.merge(rows));
  }

  /**
   * Takes over rows that are newer than this node's or damaged here, and where it had read them, in one transaction.
   *
   * @returns the ids of those that were damaged here
   */
  merge(rows: readonly Row[], from?: { peer: string; next: Position }): string[] {
    const before = this.#number;
    const repaired = transaction(this.#database, () => {
      const ids = rows.filter((row) => this.#mergeRow(row)).map(({ id }) => id);
      if (from !== undefined) this.#statements.advance.run(from.peer, from.next.file, from.next.number);
      return ids;
    });
    if (this.#number > before) this.onChange();
    return repaired;
  }

  /** How far this node has read the stream of another one. */
  progress(peer: string): Position {
    const row = this.#statements.progress.get(peer) as Position | undefined;
    return row === undefined ? { file: "", number: 0 } : { file: row.file, number: row.number };
  }

  /** The next changes from a place on; undefined if there are none yet. */
  changes({ file, number }: Position): Batch | undefined {
    const since = file === this.#file ? number : 0;
    const rows = firstRows(this.#statements.since.iterate(since)) as (Row & { number: number })[];
    const last = rows.at(-1);
    if (last === undefined) return undefined;
    return { rows: rows.filter(isSound).map(plain), next: { file: this.#file, number: last.number } };
  }

  /** The first rows of a bucket, or the next ones after an id; none at its end. */
  bucket(bucket: number, after?: string): Row[] {
    const { bucket: all, rest } = this.#statements;
    return firstRows(after === undefined ? all.iterate(bucket) : rest.iterate(bucket, after)).map(plain);
  }

  /** Digest of a bucket, from the file's current contents. Damaged rows are missing in it, so that it differs where others have them. */
  digest(bucket: number): string {
    const hash = createHash("sha256");
    const rows = this.#statements.bucket.iterate(bucket) as Iterable<Row>;
    for (const row of rows) if (isSound(row)) hash.update(row.sum);
    return hash.digest("base64url");
  }

  /** How many rows there are to compare: deleted ones too, as their names are kept. */
  get size(): number {
    return (this.#statements.size.get() as { size: number }).size;
  }

  /** How many rows there are, without deleted ones, and those that changed last. */
  summary(count: number): { readonly rows: number; readonly newest: Row[] } {
    const { rows } = this.#statements.count.get() as { rows: number };
    return { rows, newest: (this.#statements.newest.all(count) as Row[]).map(plain) };
  }

  close(): void {
    this.#database.close();
  }

  /** Returns whether the row was damaged here. */
  #mergeRow(row: Row): boolean {
    // What was damaged elsewhere does not spread.
    if (!isSound(row)) return false;
    this.#clock = Math.max(this.#clock, row.time);
    const bucket = bucketOf(row.id);
    const mine = this.#statements.one.get(row.id) as (Row & { bucket: number }) | undefined;
    const isDamaged = mine !== undefined && !(isSound(mine) && mine.bucket === bucket);
    if (mine !== undefined && !isDamaged && !isLater(row, mine)) return false;
    this.#number += 1;
    this.#statements.put.run(row.id, row.value, row.time, row.node, row.sum, bucket, this.#number);
    return isDamaged;
  }
}

/** As many rows as fit into a message, and at least one. */
function firstRows(found: Iterable<object>): Row[] {
  const rows: Row[] = [];
  let length = 0;
  for (const row of found as Iterable<Row>) {
    length += row.id.length + (row.value?.length ?? 0);
    if (rows.length === batchRows || (rows.length > 0 && length > maxLength)) break;
    rows.push(row);
  }
  return rows;
}

function prepare(database: Database) {
  return {
    one: database.prepare(`SELECT ${columns}, bucket FROM entry WHERE id = ?`),
    put: database.prepare("INSERT OR REPLACE INTO entry VALUES (?, ?, ?, ?, ?, ?, ?)"),
    since: database.prepare(`SELECT ${columns}, number FROM entry WHERE number > ? ORDER BY number`),
    bucket: database.prepare(`SELECT ${columns} FROM entry WHERE bucket = ? ORDER BY id`),
    rest: database.prepare(`SELECT ${columns} FROM entry WHERE bucket = ? AND id > ? ORDER BY id`),
    size: database.prepare("SELECT count(*) AS size FROM entry"),
    count: database.prepare("SELECT count(value) AS rows FROM entry"),
    newest: database.prepare(`SELECT ${columns} FROM entry ORDER BY time DESC LIMIT ?`),
    progress: database.prepare("SELECT file, number FROM progress WHERE peer = ?"),
    advance: database.prepare("INSERT OR REPLACE INTO progress VALUES (?, ?, ?)"),
  };
}

/** Whether a row is as it was written. */
export function isSound(row: Row): boolean {
  return row.sum === checksum(row);
}

/** A node that lost its file, and whose clock was set back, may give the same time to two writes. Then their checksums decide. */
function isLater(a: Row, b: Row): boolean {
  if (a.time !== b.time) return a.time > b.time;
  return a.node === b.node ? a.sum > b.sum : a.node > b.node;
}

function signed(row: Omit<Row, "sum">): Row {
  return { ...row, sum: checksum(row) };
}

function checksum({ id, value, time, node }: Omit<Row, "sum">): string {
  return createHash("sha256")
    .update(JSON.stringify([id, value, time, node]))
    .digest("base64url")
    .slice(0, 16);
}

function bucketOf(id: string): number {
  return createHash("sha256").update(id).digest()[0] as number;
}

/** Without the columns that only this node needs, and as a plain object. */
function plain({ id, value, time, node, sum }: Row): Row {
  return { id, value, time, node, sum };
}
