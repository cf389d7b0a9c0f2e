import assert from "node:assert/strict";
import { test } from "node:test";
import { isRpcError } from "@pipit/core";
import { type PostgresConnection, postgresReplyStore } from "./postgres.ts";

const request = { caller: "", owner: "", method: "Shop/buy", key: "k", requestDigest: "", remainingMs: 0 };
const never = new Promise<never>(() => {});

/** A connection that answers every query until one starts with `silentFrom`. */
function connectionTo(silentFrom: string, released: unknown[]): PostgresConnection {
  const row = { name: "pipit_reply", role: "none", read_only: "off" };
  return {
    query: async (text) => (text.startsWith(silentFrom) ? never : { rowCount: 1, rows: [row] }),
    release: (destroy) => void released.push(destroy),
    on() {},
    removeListener() {},
  };
}

function isTimeout(error: unknown): boolean {
  return isRpcError(error) && error.code === "unavailable" && /No answer from PostgreSQL/.test(String(error.cause));
}

test("a connection that stops answering at any step is destroyed, and the call may be retried", async () => {
  for (const step of [
    "SELECT 1",
    "SELECT format",
    "DELETE",
    "BEGIN",
    "INSERT",
    "SET LOCAL",
    "UPDATE",
    "COMMIT",
    "ROLLBACK",
  ]) {
    const released: unknown[] = [];
    const store = postgresReplyStore({ connect: async () => connectionTo(step, released), on() {} }, { timeoutMs: 1 });
    await assert.rejects(async () => {
      const claim = await store.claim(request);
      assert.ok(claim.type === "claimed");
      await (step === "ROLLBACK" ? claim.release?.() : claim.commit({ type: "reply", bytes: Uint8Array.of(1) }));
    }, isTimeout);
    assert.deepEqual(released, [true], step);
  }
});

test("a connection that the pool provides after the timeout is returned to the pool", async () => {
  let provide = (_connection: PostgresConnection): void => {};
  const connecting = new Promise<PostgresConnection>((resolve) => (provide = resolve));
  const store = postgresReplyStore({ connect: () => connecting, on() {} }, { timeoutMs: 1 });
  await assert.rejects(async () => store.claim(request), isTimeout);
  const released: unknown[] = [];
  provide(connectionTo("", released));
  await new Promise((resolve) => setImmediate(resolve));
  assert.deepEqual(released, [undefined]);
});

test("a reply is stored on a compatible database that has no transaction ids", async () => {
  const connection = connectionTo("no query", []);
  const sent: string[] = [];
  const query: PostgresConnection["query"] = async (text) => {
    if (/txid_|_xact_id|\bxmin\b/.test(text)) throw new Error("This database has no transaction ids");
    sent.push(text);
    return connection.query(text);
  };
  const store = postgresReplyStore({ connect: async () => ({ ...connection, query }), on() {} });
  const claim = await store.claim(request);
  assert.ok(claim.type === "claimed");
  await claim.commit({ type: "reply", bytes: Uint8Array.of(1) });
  assert.equal(sent.at(-1), "COMMIT");
});

test("a handler's stray ROLLBACK while its reply is being stored prevents the commit", async () => {
  const base = connectionTo("no query", []);
  const sent: string[] = [];
  const connection: PostgresConnection = {
    ...base,
    async query(text) {
      sent.push(text);
      if (text.startsWith("UPDATE")) await assert.rejects(async () => connection.query("ROLLBACK"));
      return base.query(text);
    },
  };
  const claim = await postgresReplyStore({ connect: async () => connection, on() {} }).claim(request);
  assert.ok(claim.type === "claimed");
  await assert.rejects(async () => claim.commit({ type: "reply", bytes: Uint8Array.of(1) }));
  assert.ok(sent.some((text) => text.startsWith("UPDATE")));
  assert.ok(!sent.includes("COMMIT"));
});
