// Reply stores that answer a repeated call, or whose mock database shows how long they keep a reply.
import { databaseReplyStore, memoryReplyStore, type ReplyStore } from "pipit/server";
import { postgresReplyStore, transactionGuard } from "pipit/server/postgres";
import { ModelDatabase } from "../../../../../packages/reply-stores/test/support/model-database.ts";
import { scriptedPool } from "../../../../../packages/reply-stores/test/support/scripted-pool.ts";
import type { Trial, Use } from "../trial.ts";
import { calls } from "./calls.ts";

const request = { caller: "ada", owner: "", method: "t.Shop/pay", key: "k", requestDigest: "d", remainingMs: 60_000 };
const hourMs = 3_600_000;

async function storeReply(store: ReplyStore): Promise<void> {
  const claim = await store.claim(request);
  if (claim.type === "claimed") await claim.commit({ type: "reply", bytes: Uint8Array.of(1) });
}

export const memory: Use = (options, trial) =>
  calls({ server: { replyStore: memoryReplyStore({ clock: trial.clock, ...options }) } }, trial);

export async function postgres(options: object, trial: Trial): Promise<void> {
  const { pool, last } = scriptedPool();
  trial.clock.idleTurns += 100; // the pool waits for turns of the event loop
  await storeReply(postgresReplyStore(pool, options));
  trial.observe("kept for hours", Number(last("insert").values?.[3]) > hourMs);
}

export const guard: Use = (options) => void transactionGuard(scriptedPool().pool, options);

export async function database(options: object, trial: Trial): Promise<void> {
  const model = new ModelDatabase();
  trial.clock.idleTurns += 100; // the model's queries wait for turns of the event loop
  await storeReply(databaseReplyStore({ ...model.options, ...options }));
  for (const { expires } of model.rows.values())
    trial.observe("kept for hours", expires.getTime() > Date.now() + hourMs);
}
