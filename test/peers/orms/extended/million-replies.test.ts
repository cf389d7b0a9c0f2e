// The expiry of replies in a table of a million, half of which have expired. The database reports the work, not a clock.
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { replaced } from "../../../../tooling/manual.ts";
import { until } from "../../../../tooling/until.ts";
import { reply } from "../contract.ts";
import { type Database, openDatabase } from "../databases.ts";
import { Deployment, polling, type Server } from "../deployment.ts";
import { failOver } from "../guard-suite.ts";
import * as libraries from "../libraries.ts";
import { Project } from "../project.ts";
import { patient } from "../suite.ts";

const half = 500_000;
/** The rows that one expiry deletes. */
const limit = 10_000;
/** A store starts an expiry at its first call, and again after this many. */
const callsPerExpiry = 1000;

test("a million replies in PostgreSQL", async (t) => {
  const database = await openDatabase("PostgreSQL");
  t.after(() => database.stop());
  // The live rows come first, as when they have filled the space of deleted ones. A scan must then pass all of them.
  await database.query(`ALTER TABLE pipit_reply SET (autovacuum_enabled = off);
    ${insertIntoPostgres(half, "2201-01-01")};
    CREATE FUNCTION count_expired() RETURNS bigint SET track_counts = off -- so that the test's own reads do not count
      RETURN (SELECT count(*) FROM pipit_reply WHERE expires < '2002-01-01');
    CREATE VIEW expired AS SELECT count_expired() AS n`);

  async function testStore(t: TestContext, program: string): Promise<void> {
    await database.query(insertIntoPostgres(half - (await countExpired(database)), "2001-01-01"));
    await database.query("VACUUM (ANALYZE, INDEX_CLEANUP ON) pipit_reply");
    const readBefore = await countReads(database);
    const server = await start(t, database, program);
    await assertOneExpiry(database, () => server.insist(t.name));
    const read = (await countReads(database)) - readBefore;
    t.diagnostic(`One expiry has read ${read} rows and index entries`);
    assert.ok(read >= limit && read <= 5 * limit, `${read} reads`);

    await assertOneExpiry(database, () => makeCalls(server, t.name));
    await failOver(database, server, `${t.name} after a failover`);
    assert.match(await server.insist(`${t.name} after a failover`), reply);
  }

  for (const [name, library] of Object.entries(libraries)) {
    if (library.database !== "PostgreSQL") continue;
    await t.test(name, async (t) => testStore(t, await (await createProject(t, library)).buildShop(patient)));
  }
  assert.equal(await countLive(database), half);
});

test("a million replies in SQLite", async (t) => {
  const database = await openDatabase("SQLite");
  t.after(() => database.stop());
  await database.query(`PRAGMA journal_mode = WAL;
    ${insertIntoSqlite(half, "2201-01-01")};
    CREATE VIEW expired AS SELECT count(*) AS n FROM pipit_reply WHERE expires < '2002-01-01'`);

  async function testStore(t: TestContext, program: string): Promise<void> {
    await database.query(insertIntoSqlite(half - (await countExpired(database)), "2001-01-01"));
    const server = await start(t, database, program);
    await assertOneExpiry(database, () => server.insist(t.name));
    await assertOneExpiry(database, () => makeCalls(server, t.name));
  }

  /** These drivers do not report the rows that a statement has read, so this checks the plan instead. */
  async function assertIndexedDelete(sql: string): Promise<void> {
    const steps = await database.query(`EXPLAIN QUERY PLAN ${sql}`);
    const plan = steps.map(({ detail }) => String(detail)).join("\n");
    assert.match(plan, /^SEARCH .*\((row)?id=\?\)\nLIST SUBQUERY.*\nSEARCH .* pipit_reply_expires \(expires<\?\)/);
    assert.doesNotMatch(plan, /SCAN|TEMP B-TREE/);
  }

  await t.test("nodeSqlite", async (t) => {
    const project = await createProject(t, libraries.nodeSqlite);
    await testStore(t, await project.buildShop(patient));
    await assertIndexedDelete(/DELETE [^`"]+/.exec(libraries.nodeSqlite.store)?.[0] ?? "");
  });

  await t.test("prismaOnSqlite", async (t) => {
    const project = await createProject(t, libraries.prismaOnSqlite);
    const log = join(project.folder, "delete.sql");
    const withLog = (store: string): string => `
      import { writeFileSync } from "node:fs";
      ${replaced(store, "{ adapter }", '{ adapter, log: [{ emit: "event", level: "query" }] }')}
      db.$on("query", ({ query }) => query.startsWith("DELETE") && writeFileSync(${JSON.stringify(log)}, query));`;
    await testStore(t, await project.buildShop(withLog));
    await assertIndexedDelete(readFileSync(log, "utf8"));
  });
  assert.equal(await countLive(database), half);
});

/** Asserts that `call` makes the store delete exactly one batch. */
async function assertOneExpiry(database: Database, call: () => Promise<unknown>): Promise<void> {
  const before = await countExpired(database);
  await call();
  await until(async () => (await countExpired(database)) < before, polling);
  assert.equal(before - (await countExpired(database)), limit);
}

/** Makes the calls between two expiries, ten at a time. They add a tenth of the rows that an expiry deletes. */
async function makeCalls(server: Server, prefix: string): Promise<void> {
  for (let made = 0; made < callsPerExpiry; made += 10) {
    const results = await Promise.all(Array.from({ length: 10 }, (_, i) => server.insist(`${prefix} ${made + i}`)));
    for (const result of results) assert.match(result, reply);
  }
}

async function createProject(t: TestContext, library: libraries.Library): Promise<Project> {
  const project = await Project.create(library);
  t.after(() => project.remove());
  return project;
}

function start(t: TestContext, database: Database, program: string): Promise<Server> {
  const shops = new Deployment(database);
  t.after(() => shops.stop());
  return shops.start(program);
}

function insertIntoPostgres(count: number, expires: string): string {
  return `INSERT INTO pipit_reply (id, call, digest, expires)
    SELECT gen_random_uuid(), '', '', timestamptz '${expires}' + i * interval '1 s' FROM generate_series(1, ${count}) i`;
}

function insertIntoSqlite(count: number, expires: string): string {
  return `PRAGMA cache_size = 50000;
    WITH n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n LIMIT ${count})
    INSERT INTO pipit_reply (id, call, digest, expires)
    SELECT hex(randomblob(16)), '', '', datetime('${expires}', i || ' seconds') FROM n`;
}

function countExpired(database: Database): Promise<number> {
  return selectNumber(database, "SELECT n FROM expired");
}

/** Counts the live replies that the test has inserted. */
function countLive(database: Database): Promise<number> {
  return selectNumber(database, "SELECT count(*) AS n FROM pipit_reply WHERE expires > '2200-01-01'");
}

/** The rows and index entries of the reply table that PostgreSQL has read so far. */
async function countReads(database: Database): Promise<number> {
  await database.cutConnections(); // which makes them publish their statistics
  return selectNumber(
    database,
    `SELECT seq_tup_read + (SELECT sum(idx_tup_read) FROM pg_stat_user_indexes WHERE relname = 'pipit_reply') AS n
      FROM pg_stat_user_tables WHERE relname = 'pipit_reply'`,
  );
}

async function selectNumber(database: Database, sql: string): Promise<number> {
  const [row] = await database.query(sql);
  return Number(row?.["n"]);
}
