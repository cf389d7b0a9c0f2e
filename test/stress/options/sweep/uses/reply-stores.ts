// Reply stores that answer a repeated call, or whose mock database shows how long they keep a reply.
import { databaseReplyStore, memoryReplyStore, type ReplyStore } from "pipit/server";
import { type PostgresPool, postgresReplyStore, transactionGuard } from "pipit/server/postgres";
import { ModelDatabase } from "../../../../../packages/server/test/support/model-database.ts";
import type { Trial, Use } from "../trial.ts";
import { calls } from "./calls.ts";

const request = { caller: "ada", owner: "", method: "t.Shop/pay", key: "k", requestDigest: "d", remainingMs: 60_000 };
const hourMs = 3_600_000;

async function storeReply(store: ReplyStore): Promise<void> {
  const claim = await store.claim(request);
  if (claim.type === "claimed") await claim.commit({ type: "reply", bytes: Uint8Array.of(1) });
}

function mockPool(trial: Trial): PostgresPool {
  async function query(text: string, values?: readonly unknown[]) {
    const keepMs = values?.at(-1);
    if (text.startsWith("INSERT")) trial.observe("kept for hours", Number.isFinite(keepMs) && Number(keepMs) > hourMs);
    return { rowCount: 1, rows: [{ name: "pipit_reply", role: "none", read_only: "off" }] };
  }
  return { connect: async () => ({ query, release() {}, on() {}, removeListener() {} }), on() {} };
}

export const memory: Use = (options, trial) =>
  calls({ server: { replyStore: memoryReplyStore({ clock: trial.clock, ...options }) } }, trial);

export const postgres: Use = (options, trial) => storeReply(postgresReplyStore(mockPool(trial), options));

export const guard: Use = (options, trial) => void transactionGuard(mockPool(trial), options);

export async function database(options: object, trial: Trial): Promise<void> {
  const model = new ModelDatabase();
  trial.clock.idleTurns += 100; // the model's queries wait for turns of the event loop
  await storeReply(databaseReplyStore({ ...model.options, ...options }));
  for (const { expires } of model.rows.values())
    trial.observe("kept for hours", expires.getTime() > Date.now() + hourMs);
}
