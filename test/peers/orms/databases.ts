import { execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, rmSync } from "node:fs";
import { createRequire } from "node:module";
import { tmpdir, userInfo } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { Client } from "pg";
import { codeBlock } from "../../../tooling/manual.ts";
import { startDatabase } from "../postgres/database.ts";

/** The names are those in the manual's `CREATE TABLE` blocks. */
export type DatabaseName = "PostgreSQL" | "MariaDB" | "SQLite";

type Rows = readonly Readonly<Record<string, unknown>>[];

/** A database of the test's own, which listens at no port. */
export interface Database {
  readonly url: string;
  /** Runs one statement on a new connection. */
  query(sql: string): Promise<Rows>;
  /** Makes every query of the store fail until `during` has ended. */
  whileDown(during: () => Promise<void>): Promise<void>;
  /** Keeps a read transaction open until `during` has ended. Only for SQLite, where a reader can block a commit. */
  whileReading?(during: () => Promise<void>): Promise<void>;
  /** Closes the connections of all clients. */
  cutConnections(): Promise<void>;
  stop(): Promise<void>;
}

/** Starts a database with the manual's reply table, a table of orders, and two counters. */
export async function openDatabase(name: DatabaseName): Promise<Database> {
  const database = await { PostgreSQL: startPostgres, MariaDB: startMariaDb, SQLite: openSqlite }[name]();
  const id = name === "SQLite" ? "integer" : "serial";
  const schema = `${codeBlock("docs/reply-stores.md", `-- ${name}`)}
    CREATE TABLE orders (id ${id} PRIMARY KEY, item text NOT NULL);
    CREATE TABLE counters (id integer PRIMARY KEY, n integer NOT NULL CHECK (n >= 0));
    INSERT INTO counters VALUES (1, 0), (2, 0)`;
  for (const statement of schema.split(";")) await database.query(statement);
  return database;
}

async function startPostgres(): Promise<Database> {
  const server = await startDatabase();
  const { host, user, database } = server.connection;
  async function query(sql: string): Promise<Rows> {
    const client = new Client(server.connection);
    await client.connect();
    try {
      return (await client.query<Rows[number]>(sql)).rows;
    } finally {
      await client.end();
    }
  }
  return {
    url: `postgresql://${user}@localhost/${database}?host=${host}`,
    query,
    whileDown: (during) => server.restart(during),
    async cutConnections() {
      const others = "backend_type = 'client backend' AND pid <> pg_backend_pid()";
      await query(`SELECT pg_terminate_backend(pid, 30000) FROM pg_stat_activity WHERE ${others}`);
    },
    stop: () => server.stop(),
  };
}

/** Loads a library that `install.ts` has installed. */
function load(name: string): unknown {
  return createRequire(join(process.env["ORMS"] as string, "index.js"))(name);
}

async function startMariaDb(): Promise<Database> {
  const mysql = load("mysql2/promise") as {
    createConnection(url: string): Promise<{ query(sql: string): Promise<[Rows]>; end(): Promise<void> }>;
  };
  const folder = mkdtempSync(join(tmpdir(), "pipit-mariadb-"));
  const socket = join(folder, "socket");
  const flags = ["--no-defaults", `--datadir=${join(folder, "data")}`, `--user=${userInfo().username}`];
  execFileSync("mariadb-install-db", [...flags, "--auth-root-authentication-method=normal"], { stdio: "ignore" });
  const urlOf = (user: string): string => `mysql://${user}@localhost/test?socketPath=${socket}`;

  async function query(sql: string): Promise<Rows> {
    const connection = await mysql.createConnection(urlOf("root"));
    try {
      return (await connection.query(sql))[0];
    } finally {
      await connection.end();
    }
  }
  async function start(): Promise<() => Promise<unknown>> {
    const program = process.env["MARIADB"] as string;
    const server = spawn(program, [...flags, `--socket=${socket}`, "--skip-networking"], { stdio: "ignore" });
    const exited = once(server, "exit");
    const kill = (): Promise<unknown> => (server.kill("SIGKILL"), exited);
    for (let attempt = 1; ; attempt++) {
      try {
        await query("SELECT 1");
        return kill;
      } catch (error) {
        if (attempt === 600) return kill().then(() => Promise.reject(error as Error));
        await sleep(100);
      }
    }
  }

  let kill = await start();
  await query("CREATE USER shop@localhost");
  await query("GRANT ALL ON test.* TO shop@localhost");
  return {
    url: urlOf("shop"),
    query,
    async whileDown(during) {
      await kill();
      try {
        await during();
      } finally {
        kill = await start();
      }
    },
    cutConnections: async () => void (await query("KILL CONNECTION USER shop")),
    async stop() {
      await kill();
      rmSync(folder, { recursive: true, force: true });
    },
  };
}

async function openSqlite(): Promise<Database> {
  const Sqlite = load("libsql") as new (
    file: string,
  ) => { exec(sql: string): void; prepare(sql: string): { all(): Rows }; close(): void };
  const folder = mkdtempSync(join(tmpdir(), "pipit-sqlite-"));
  const file = join(folder, "shop.db");
  async function query(sql: string): Promise<Rows> {
    const connection = new Sqlite(file);
    try {
      connection.exec("PRAGMA busy_timeout = 30000");
      return /^(SELECT|EXPLAIN)/.test(sql) ? connection.prepare(sql).all() : (connection.exec(sql), []);
    } finally {
      connection.close();
    }
  }
  return {
    url: `file:${file}`,
    query,
    // SQLite has no server to stop.
    async whileDown(during) {
      await query("ALTER TABLE pipit_reply RENAME TO hidden");
      try {
        await during();
      } finally {
        await query("ALTER TABLE hidden RENAME TO pipit_reply");
      }
    },
    async whileReading(during) {
      const connection = new Sqlite(file);
      connection.exec("PRAGMA busy_timeout = 30000; BEGIN; SELECT count(*) FROM orders");
      try {
        await during();
      } finally {
        connection.exec("ROLLBACK");
        connection.close();
      }
    },
    cutConnections: () => Promise.reject(new Error("SQLite has no connections to cut")),
    stop: async () => rmSync(folder, { recursive: true, force: true }),
  };
}
