import assert from "node:assert/strict";
import { type ChildProcess, execFileSync, spawn } from "node:child_process";
import { randomBytes } from "node:crypto";
import { chownSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { after, test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { type Database, maxChanges } from "../src/database.ts";
import { openPostgres } from "../src/postgres.ts";
import { startCache } from "../src/start-cache.ts";
import { readAfterWrites, readCold } from "../src/trial.ts";

/* A real PostgreSQL behind the cache. */

const programs = process.env["POSTGRES"];
if (programs === undefined) throw new Error("Run this test with npm run test:peers -- cache");
/** PostgreSQL refuses to run as root, as in CI. This user has no rights. */
const user = process.getuid?.() === 0 ? { uid: 65_534, gid: 65_534 } : {};
const folder = mkdtempSync(join(tmpdir(), "pipit-postgres-"));
if (user.uid !== undefined) chownSync(folder, user.uid, user.gid);
const options = { ...user, cwd: folder, stdio: "ignore" } as const;
execFileSync(
  join(programs, "initdb"),
  ["-D", "data", "-U", "cache", "-A", "trust", "-E", "UTF8", "--no-sync"],
  options,
);

let { server, url } = await startServer();
after(async () => {
  await stopServer();
  rmSync(folder, { recursive: true, force: true });
});

/** On a Unix socket, so that no port is needed. */
async function startServer(): Promise<{ readonly server: ChildProcess; readonly url: string }> {
  const server = spawn(join(programs as string, "postgres"), ["-D", "data", "-k", folder, "-h", ""], options);
  const url = `postgres://cache@${encodeURIComponent(folder)}/postgres`;
  for (let attempt = 1; ; attempt++) {
    try {
      await (await openPostgres(url)).close();
      return { server, url };
    } catch (error) {
      if (attempt === 300) throw error;
      await sleep(100);
    }
  }
}

async function stopServer(): Promise<void> {
  server.kill("SIGQUIT");
  await new Promise((resolve) => server.once("exit", resolve));
}

test("versions have no gap, and each renewal tells what was written since", async () => {
  const database: Database = await openPostgres(url);
  const before = (await database.renew("one", 0)).version;
  const writes = await Promise.all(Array.from({ length: 30 }, (_, i) => database.write(`key ${i % 3}`, `value ${i}`)));
  assert.deepEqual(
    writes.map(({ version }) => version - before).sort((a, b) => a - b),
    writes.map((_, i) => i + 1),
  );
  assert.ok(writes.every(({ holders }) => holders.includes("one")));
  const { version, keys } = await database.renew("one", before);
  assert.equal(version, before + 30);
  assert.deepEqual([...(keys ?? [])].sort(), ["key 0", "key 1", "key 2"]);
  assert.deepEqual(await database.behind(version), ["one"]);
  await database.renew("one", version);
  assert.deepEqual(await database.behind(version), []);
  assert.deepEqual(await database.read("none"), { value: null, version: 0 });
  await database.renew("two", version);
  const last = await database.write("key 0", "last");
  await database.renew("two", version);
  await database.expire(last.version);
  assert.deepEqual((await database.write("key 0", "again")).holders, ["two"], "only the lease that was renewed since");
  await database.release("two");
  for (let i = 0; i <= maxChanges; i += 50) {
    await Promise.all(Array.from({ length: 50 }, (_, j) => database.write(`many ${i + j}`, "")));
  }
  assert.equal((await database.renew("two", version)).keys, undefined);
  await database.close();
});

test("of simultaneous writes that expect the same version, one is committed", async () => {
  const database = await openPostgres(url);
  for (let round = 0; round < 5; round++) {
    const { version } = await database.read("disputed");
    const writes = Array.from({ length: 8 }, (_, i) => database.write("disputed", `${i}`, version));
    const results = await Promise.allSettled(writes);
    const codes = results.flatMap((result) => (result.status === "rejected" ? [result.reason.code] : []));
    assert.deepEqual(codes, Array(7).fill("aborted"));
    const winner = results.findIndex(({ status }) => status === "fulfilled");
    assert.deepEqual(await database.read("disputed"), { value: `${winner}`, version: (await writes[winner])?.version });
  }
  await database.close();
});

test("nodes that share it are never stale while one of them is killed, frozen and partitioned", async (t) => {
  const cache = await startCache(url);
  t.after(() => cache.close());
  assert.equal((await readCold(cache.nodes)).loads, 1);
  const { reads, stale } = await readAfterWrites(cache, 50, (line) => t.diagnostic(line));
  assert.ok(reads >= 350);
  assert.equal(stale, 0);
});

test("without it there are errors that say so, and after its restart all goes on", async () => {
  const database = await openPostgres(url);
  const { version } = await database.write("kept", "value");
  await assert.rejects(database.write(randomBytes(9000).toString("hex"), "value"), { code: "invalid_argument" });
  await stopServer();
  await assert.rejects(database.read("kept"), { code: "unavailable" });
  await assert.rejects(database.renew("one", 0), { code: "unavailable" });
  ({ server, url } = await startServer());
  assert.deepEqual(await database.read("kept"), { value: "value", version });
  assert.equal((await database.write("kept", "new")).version, version + 1);
  await database.close();
});
