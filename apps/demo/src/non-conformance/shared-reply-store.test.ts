import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { type Database, openDatabase } from "nodes/sqlite";
import type { ReplyClaim } from "pipit";
import { replySchema, SharedReplyStore } from "./shared-reply-store.ts";

async function open(t: TestContext): Promise<Database> {
  const database = await openDatabase(":memory:", replySchema);
  t.after(() => database.close());
  return database;
}

function claim(store: SharedReplyStore, key: string): ReplyClaim {
  return store.claim({ caller: "", owner: "", method: "open", key, requestDigest: "", remainingMs: 1000 });
}

test("a hundred calls delete at most a thousand expired replies", async (t) => {
  const database = await open(t);
  database.exec(`WITH n(i) AS (SELECT 1 UNION SELECT i + 1 FROM n LIMIT 1007)
    INSERT INTO reply SELECT i, '', 0, x'' FROM n`);
  const store = new SharedReplyStore(database, () => 1);
  for (let call = 0; call < 100; call++) claim(store, `key ${call}`);
  assert.equal(database.prepare("SELECT id FROM reply").all().length, 7);
});

test("an expired key can be used again before its reply is deleted", async (t) => {
  const database = await open(t);
  for (const nowMs of [0, 86_400_000]) {
    const store = new SharedReplyStore(database, () => nowMs);
    const claimed = claim(store, "key");
    assert.ok(claimed.type === "claimed");
    await claimed.commit({ type: "reply", bytes: Uint8Array.of(1) });
    assert.equal(claim(store, "key").type, "replied");
  }
});
