import { type Database, openDatabase, transaction } from "@pipit/nodes/sqlite";
import { Alarm, ChartEvent, type Inspected, type Point } from "../contracts/index.ts";
import { type ChartEventBody, ChartState, emptyChart, type SourceCount } from "./chart.ts";

/*
 * The data that all instances of the charts share: the state of each characteristic with its owner and version, the numbered events, the
 * measurements, and the alarms that have no ticket yet. Here one file; in a real plant a replicated database.
 *
 * The version is a fencing token. Taking a characteristic over raises it, and a commit names the version that it is based on: one from an
 * earlier owner changes nothing. So even if an instance was frozen, slow or partitioned from the others, no measurement is recorded twice and
 * no alarm is raised twice.
 */

/** Measurements kept per characteristic: enough for capability and a report's histogram. */
const keptMeasurements = 20_000;

const schema = `
CREATE TABLE IF NOT EXISTS chart (
  characteristic TEXT PRIMARY KEY, owner TEXT NOT NULL, version INTEGER NOT NULL, last_event INTEGER NOT NULL, state BLOB NOT NULL);
CREATE TABLE IF NOT EXISTS event (
  characteristic TEXT NOT NULL, number INTEGER NOT NULL, body BLOB NOT NULL, PRIMARY KEY (characteristic, number)) WITHOUT ROWID;
CREATE TABLE IF NOT EXISTS measurement (
  id INTEGER PRIMARY KEY, characteristic TEXT NOT NULL, station TEXT NOT NULL, sequence INTEGER NOT NULL, value REAL NOT NULL,
  UNIQUE (characteristic, station, sequence));
CREATE TABLE IF NOT EXISTS waiting_alarm (
  alarm TEXT PRIMARY KEY, characteristic TEXT NOT NULL, since_ms INTEGER NOT NULL, body BLOB NOT NULL);
`;

/** The state of a characteristic, with the version of its ownership. */
export interface OwnedChart {
  readonly version: number;
  readonly state: ChartState;
}

/** One row of {@link ChartStore.list}. */
export interface ChartRow {
  readonly characteristic: string;
  readonly owner: string;
  readonly version: number;
  readonly lastEvent: number;
  readonly state: ChartState;
}

/** What an owner commits to the store. */
export interface ChartCommit extends OwnedChart {
  readonly characteristic: string;
  readonly measurements: readonly Inspected[];
  readonly events: readonly ChartEventBody[];
  readonly time: Date;
}

type Statement = ReturnType<Database["prepare"]>;

interface ChartColumns {
  readonly characteristic: string;
  readonly owner: string;
  readonly version: number;
  readonly last_event: number;
  readonly state: Uint8Array;
}

/** The shared store of the charts. */
export class ChartStore {
  readonly #database: Database;
  readonly #statements = new Map<string, Statement>();

  private constructor(database: Database) {
    this.#database = database;
  }

  static async open(path: string): Promise<ChartStore> {
    return new ChartStore(await openDatabase(path, schema));
  }

  /** Makes `owner` the owner, with a new version, and returns the state to continue from. */
  takeOver(characteristic: string, owner: string, time: Date): OwnedChart {
    return transaction(this.#database, () => {
      const row = this.#row(characteristic);
      const version = (row?.version ?? 0) + 1;
      const lastEvent = row?.lastEvent ?? 0;
      const state = row?.state ?? emptyChart();
      this.#append(characteristic, lastEvent + 1, { type: "owner", value: { owner, version, time } });
      this.#prepare(
        `INSERT INTO chart VALUES (?, ?, ?, ?, ?)
           ON CONFLICT (characteristic) DO UPDATE SET owner = excluded.owner, version = excluded.version, last_event = excluded.last_event`,
      ).run(characteristic, owner, version, lastEvent + 1, ChartState.encode(state));
      return { version, state };
    });
  }

  /** Stores all of it. Returns false, and stores nothing, if another instance is the owner now. */
  commit({ characteristic, version, state, measurements, events, time }: ChartCommit): boolean {
    return transaction(this.#database, () => {
      const row = this.#row(characteristic);
      if (row?.version !== version) return false;
      const insert = this.#prepare(
        "INSERT INTO measurement (characteristic, station, sequence, value) VALUES (?, ?, ?, ?)",
      );
      for (const { station, sequence, value } of measurements) insert.run(characteristic, station, sequence, value);
      let number = row.lastEvent;
      for (const event of events) {
        this.#append(characteristic, ++number, event);
        if (event.type !== "alarm") continue;
        this.#prepare("INSERT INTO waiting_alarm VALUES (?, ?, ?, ?)").run(
          event.value.id,
          characteristic,
          time.getTime(),
          Alarm.encode(event.value),
        );
      }
      this.#prepare("UPDATE chart SET state = ?, last_event = ? WHERE characteristic = ?").run(
        ChartState.encode(state),
        number,
        characteristic,
      );
      return true;
    });
  }

  /** At most `limit` events after number `after`, in order. */
  events(characteristic: string, after: number, limit: number): ChartEvent[] {
    return this.#all<{ body: Uint8Array }>(
      "SELECT body FROM event WHERE characteristic = ? AND number > ? ORDER BY number LIMIT ?",
      characteristic,
      after,
      limit,
    ).map(({ body }) => ChartEvent.decode(body));
  }

  list(): ChartRow[] {
    return this.#all<ChartColumns>("SELECT * FROM chart ORDER BY characteristic").map(readRow);
  }

  sources(): (SourceCount & { readonly station: string; readonly characteristic: string })[] {
    return this.list().flatMap(({ characteristic, state }) =>
      Object.entries(state.sources).map(([station, count]) => ({ station, characteristic, ...count })),
    );
  }

  /** The latest values of a characteristic, oldest first. */
  latestValues(characteristic: string, count: number): number[] {
    return this.#all<{ value: number }>(
      "SELECT value FROM measurement WHERE characteristic = ? ORDER BY id DESC LIMIT ?",
      characteristic,
      count,
    )
      .map(({ value }) => value)
      .reverse();
  }

  /** The latest values of a characteristic at one station, oldest first. */
  latestValuesAt(characteristic: string, station: string, count: number): number[] {
    return this.#all<{ value: number }>(
      "SELECT value FROM measurement WHERE characteristic = ? AND station = ? ORDER BY sequence DESC LIMIT ?",
      characteristic,
      station,
      count,
    )
      .map(({ value }) => value)
      .reverse();
  }

  /** The latest points of a chart, oldest first. */
  latestPoints({ characteristic, lastEvent }: ChartRow, count: number): Point[] {
    const points: Point[] = [];
    // Other events are between the points, so one read may not find enough.
    for (let end = lastEvent; end > 0 && points.length < count;) {
      const start = Math.max(0, end - (count - points.length));
      const events = this.events(characteristic, start, end - start);
      points.unshift(...events.flatMap(({ event }) => (event.type === "point" ? event.value : [])));
      end = start;
    }
    return points;
  }

  /** Alarms without a ticket: those of `owner`'s characteristics, and all that are older than `beforeMs`. */
  waitingAlarms(owner: string, beforeMs: number): Alarm[] {
    return this.#all<{ body: Uint8Array }>(
      `SELECT body FROM waiting_alarm JOIN chart USING (characteristic) WHERE owner = ? OR since_ms < ? ORDER BY since_ms LIMIT 100`,
      owner,
      beforeMs,
    ).map(({ body }) => Alarm.decode(body));
  }

  /** Called when the alarm has its ticket. */
  removeWaitingAlarm(alarm: Alarm): void {
    transaction(this.#database, () => this.#prepare("DELETE FROM waiting_alarm WHERE alarm = ?").run(alarm.id));
  }

  /** Deletes measurements that are not needed any more. */
  prune(characteristic: string): void {
    transaction(this.#database, () =>
      this.#prepare(
        `DELETE FROM measurement WHERE characteristic = ?1 AND id <
             (SELECT min(id) FROM (SELECT id FROM measurement WHERE characteristic = ?1 ORDER BY id DESC LIMIT ?2))`,
      ).run(characteristic, keptMeasurements),
    );
  }

  close(): void {
    this.#database.close();
  }

  #append(characteristic: string, number: number, event: ChartEvent["event"]): void {
    this.#prepare("INSERT INTO event VALUES (?, ?, ?)").run(
      characteristic,
      number,
      ChartEvent.encode({ number, event }),
    );
  }

  #row(characteristic: string): ChartRow | undefined {
    const [row] = this.#all<ChartColumns>("SELECT * FROM chart WHERE characteristic = ?", characteristic);
    return row === undefined ? undefined : readRow(row);
  }

  #prepare(sql: string): Statement {
    const statement = this.#statements.get(sql) ?? this.#database.prepare(sql);
    this.#statements.set(sql, statement);
    return statement;
  }

  #all<Row>(sql: string, ...values: (string | number)[]): Row[] {
    return this.#prepare(sql).all(...values) as Row[];
  }
}

function readRow({ characteristic, owner, version, last_event, state }: ChartColumns): ChartRow {
  return { characteristic, owner, version, lastEvent: last_event, state: ChartState.decode(state) };
}
