import { createRequire } from "node:module";
import type pg from "pg";
import { RpcError } from "pipit";
import { type Database, maxChanges, versionConflict } from "./database.ts";

/** A query without an answer fails after this time, in milliseconds, so that the next renewal can use another connection. */
const queryMs = 3000;

/** Any number: the lock under which the tables are created, as several nodes start at once. */
const schemaLock = 7_263_512;

/*
 * Every write takes the next number from the one row of `cache_clock`, which locks it until the commit, and every renewal locks it too. So
 * they happen one after the other, which is what `Database` asks for. Each is one function, which the server completes even if the node is
 * frozen meanwhile: nobody holds the lock for longer than that takes. Each statement in it sees what was committed before it.
 */
const schema = `
BEGIN;
SELECT pg_advisory_xact_lock(${schemaLock});
CREATE TABLE IF NOT EXISTS cache_clock (id int PRIMARY KEY CHECK (id = 1), version bigint NOT NULL);
INSERT INTO cache_clock VALUES (1, 0) ON CONFLICT DO NOTHING;
CREATE TABLE IF NOT EXISTS cache_entry (key text PRIMARY KEY, value text NOT NULL, version bigint NOT NULL UNIQUE);
CREATE TABLE IF NOT EXISTS cache_lease (holder text PRIMARY KEY, renewed bigint NOT NULL, known bigint NOT NULL);

CREATE OR REPLACE FUNCTION cache_write(new_key text, new_value text, OUT last bigint, OUT holders text[]) AS $$
BEGIN
  UPDATE cache_clock SET version = version + 1 RETURNING version INTO last;
  INSERT INTO cache_entry VALUES (new_key, new_value, last)
    ON CONFLICT (key) DO UPDATE SET value = excluded.value, version = excluded.version;
  holders := ARRAY(SELECT holder FROM cache_lease);
END $$ LANGUAGE plpgsql;

-- Returns nulls if the key has another version than if_version. A null if_version matches any.
CREATE OR REPLACE FUNCTION cache_write_if(
  new_key text, new_value text, if_version bigint, OUT last bigint, OUT holders text[]
) AS $$
BEGIN
  PERFORM FROM cache_clock FOR UPDATE;
  IF if_version <> coalesce((SELECT version FROM cache_entry WHERE key = new_key), 0) THEN RETURN; END IF;
  SELECT * INTO last, holders FROM cache_write(new_key, new_value);
END $$ LANGUAGE plpgsql;

CREATE OR REPLACE FUNCTION cache_renew(new_holder text, new_known bigint, OUT last bigint, OUT keys text[]) AS $$
BEGIN
  SELECT version INTO last FROM cache_clock FOR UPDATE;
  keys := ARRAY(SELECT key FROM cache_entry WHERE version > new_known LIMIT ${maxChanges + 1});
  INSERT INTO cache_lease VALUES (new_holder, last, new_known)
    ON CONFLICT (holder) DO UPDATE SET renewed = excluded.renewed, known = excluded.known;
END $$ LANGUAGE plpgsql;
COMMIT;`;

/** A PostgreSQL server, which nodes on several machines share. @param url `postgres://user:password@host:port/database` */
export async function openPostgres(url: string): Promise<Database> {
  // Loaded only if wanted, and not compiled into the program, as it is CommonJS.
  const { Pool } = createRequire(import.meta.url)("pg") as typeof pg;
  const pool = new Pool({ connectionString: url, query_timeout: queryMs, connectionTimeoutMillis: queryMs });
  // A connection that breaks while it is idle is replaced. One that is in use fails its query.
  pool.on("error", () => {});

  /** The first row of an answer. A bigint comes as text. @throws RpcError, to distinguish a bad key from an unreachable database */
  async function first<T extends object>(text: string, values: readonly unknown[]): Promise<T | undefined> {
    try {
      const { rows } = await pool.query<T>(text, [...values]);
      return rows[0];
    } catch (error) {
      // Classes of SQLSTATE: data that does not fit, and limits, such as that of a key's length.
      const isRefused = /^(22|54)/.test((error as pg.DatabaseError).code ?? "");
      if (isRefused) throw new RpcError("invalid_argument", "The database refuses this key or value", { cause: error });
      throw new RpcError("unavailable", "The database does not answer", { cause: error });
    }
  }

  await pool.query(schema);
  return {
    async read(key) {
      const text = "SELECT value, version FROM cache_entry WHERE key = $1";
      const row = await first<{ value: string; version: string }>(text, [key]);
      return row === undefined ? { value: null, version: 0 } : { value: row.value, version: Number(row.version) };
    },
    async write(key, value, ifVersion) {
      const text = "SELECT * FROM cache_write_if($1, $2, $3)";
      const row = await first<{ last: string | null; holders: string[] }>(text, [key, value, ifVersion ?? null]);
      if (row?.last === null) throw versionConflict();
      return { version: Number(row?.last), holders: row?.holders ?? [] };
    },
    async renew(holder, known) {
      const row = await first<{ last: string; keys: string[] }>("SELECT * FROM cache_renew($1, $2)", [holder, known]);
      return { version: Number(row?.last), keys: (row?.keys.length ?? 0) > maxChanges ? undefined : row?.keys };
    },
    async behind(version) {
      const text = "SELECT ARRAY(SELECT holder FROM cache_lease WHERE known < $1) AS holders";
      return (await first<{ holders: string[] }>(text, [version]))?.holders ?? [];
    },
    async release(holder) {
      await first("DELETE FROM cache_lease WHERE holder = $1", [holder]);
    },
    async expire(version) {
      await first("DELETE FROM cache_lease WHERE renewed < $1", [version]);
    },
    close: () => pool.end(),
  };
}
