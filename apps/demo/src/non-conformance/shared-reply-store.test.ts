import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { type Database, openDatabase } from "@pipit/nodes/sqlite";
import type { ReplyClaim } from "pipit";
import { replySchema, SharedReplyStore } from "./shared-reply-store.ts";
import type { StoredReply } from "./stored-reply.ts";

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

const fingerprint = "0123456789abcdef";

async function commit(store: SharedReplyStore, key: string, reply: StoredReply): Promise<void> {
  const claimed = claim(store, key);
  assert.ok(claimed.type === "claimed");
  await claimed.commit(reply);
}

test("a reply is returned with every member that was committed", async (t) => {
  const store = new SharedReplyStore(await open(t), () => 0);
  const bytes = Uint8Array.of(1);
  const details = [{ typeUrl: "type.googleapis.com/google.rpc.ErrorInfo", value: "CgF4" }];
  const replies: StoredReply[] = [
    { type: "reply", bytes },
    { type: "reply", bytes, fingerprint },
    { type: "error", code: "not_found", message: "No ticket", error: "notFound", data: bytes, details, fingerprint },
  ];
  for (const [index, reply] of replies.entries()) {
    await commit(store, `key ${index}`, reply);
    assert.deepEqual(claim(store, `key ${index}`), { type: "replied", reply });
  }
});

test("the statements of release 1.10 still work, and leave no stale fingerprint", async (t) => {
  const database = await open(t);
  const store = new SharedReplyStore(database, () => 0);
  const reply = { type: "reply", bytes: Uint8Array.of(7) } as const;
  for (const key of ["replaced", "deleted"]) await commit(store, key, { ...reply, fingerprint });
  const id = JSON.stringify(["", "open", "replaced"]);
  // The reply as release 1.10 encodes it.
  const body = Uint8Array.of(0, 1, 7, 0);
  assert.deepEqual(database.prepare("SELECT digest, body FROM reply WHERE id = ?").get(id)?.["body"], body);
  database.prepare("REPLACE INTO reply VALUES (?, ?, ?, ?)").run(id, "", 1, body);
  assert.deepEqual(claim(store, "replaced"), { type: "replied", reply });
  database.exec("DELETE FROM reply");
  assert.deepEqual(database.prepare("SELECT id FROM reply_extra").all(), []);
});
