// A file as the reply of a `once` call, in a real PostgreSQL and in the manual's store for SQLite.
import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { DatabaseSync } from "node:sqlite";
import { test } from "node:test";
import { Pool } from "pg";
import { createClient, createServer, type ReplyStore, service, unary } from "pipit";
import { postgresReplyStore } from "pipit/server/postgres";
import { z } from "zod";
import { importCode } from "../../../tooling/import-code.ts";
import { codeBlock, exampleStore } from "../../../tooling/manual.ts";
import { startDatabase } from "./database.ts";

const Invoices = service("peers.Invoices", { issue: unary(z.string(), z.file(), { idempotency: "once" }) });
const tableOf = (database: string): string => codeBlock("docs/reply-stores.md", `-- ${database}\n`);

/** The example of docs/spec/reply-row.md. */
const tea = new File(["tea"], "a.txt", { type: "text/plain" });
const teaBody = "d81b846446696c6565612e7478746a746578742f706c61696e43746561";
const large = new File([randomBytes(4_000_000)], 'März "\n\0.pdf', { type: "application/pdf" });

/** Issues each file at one server, and expects it from a second server, which has only the stored row. */
async function assertReplays(openStore: () => ReplyStore): Promise<void> {
  for (const [key, file] of Object.entries({ tea, large })) {
    for (const issue of [() => file, () => assert.fail("The handler ran again")]) {
      await using server = createServer({ replyStore: openStore(), callerKey: () => "" }).handle(Invoices, { issue });
      await using client = createClient({ target: `127.0.0.1:${(await server.listen()).port}` });
      const reply = await client.service(Invoices).issue("", { idempotencyKey: key, timeoutMs: 120_000 });
      assert.deepEqual([reply.name, reply.type], [file.name, file.type]);
      assert.equal(Buffer.compare(await reply.bytes(), await file.bytes()), 0);
    }
  }
}

test("PostgreSQL stores a file in the specified bytes, and another server replays it", async (t) => {
  const database = await startDatabase();
  const pool = new Pool(database.connection);
  t.after(async () => {
    await pool.end();
    await database.stop();
  });
  await pool.query(tableOf("PostgreSQL"));
  await assertReplays(() => postgresReplyStore(pool));
  const { rowCount } = await pool.query("SELECT FROM pipit_reply WHERE body = decode($1, 'hex')", [teaBody]);
  assert.equal(rowCount, 1);
});

test("SQLite stores a file in the specified bytes, and another server replays it", async (t) => {
  const folder = mkdtempSync(join(tmpdir(), "pipit-invoices-"));
  t.after(() => rmSync(folder, { recursive: true, force: true }));
  const path = join(folder, "shop.db");
  using owner = new DatabaseSync(path);
  owner.exec(tableOf("SQLite"));
  const given = { process: { env: { DATABASE_URL: path } } };
  const code = exampleStore("sqlite-store.ts");
  const { store, db } = await importCode<{ store: ReplyStore; db: DatabaseSync }>(code, { given });
  using reader = db;
  await assertReplays(() => store);
  assert.equal(reader.prepare("SELECT 1 FROM pipit_reply WHERE body = unhex(?)").all(teaBody).length, 1);
});
