import assert from "node:assert/strict";
import { test } from "node:test";
import {
  type Context,
  createClient,
  createServer,
  databaseReplyStore,
  type ReplyRow,
  service,
  u32,
  unary,
} from "pipit";
import { memory } from "pipit/testing";

test("transactionOf refuses an ended call, even if another call has the same transaction object", async () => {
  const sql = { rows: new Map<string, ReplyRow>() };
  let queue: Promise<unknown> = Promise.resolve();
  const store = databaseReplyStore<typeof sql>({
    transaction(run) {
      const done = queue.then(() => {
        const before = new Map(sql.rows);
        return run(sql).catch((error: unknown) => ((sql.rows = before), Promise.reject(error)));
      });
      queue = done.catch(() => undefined);
      return done;
    },
    insert: ({ rows }, row) => (rows.has(row.id) ? assert.fail("Duplicate") : rows.set(row.id, row)),
    find: ({ rows }, id) => rows.get(id),
    update: ({ rows }, id, reply) => rows.set(id, { ...(rows.get(id) as ReplyRow), ...reply }),
    prune: () => undefined,
  });
  const Bank = service("test.Bank", { pay: unary(u32, u32, { idempotency: "once" }) });
  const ended: Context[] = [];
  await using server = createServer({ replyStore: store }).handle(Bank, {
    pay(_, context) {
      assert.equal(store.transactionOf(context), sql);
      for (const earlier of ended) assert.throws(() => store.transactionOf(earlier), /must not have ended/);
      return ended.push(context);
    },
  });
  const link = memory();
  await server.listen({ transport: link });
  await using client = createClient({ target: link.address, transport: link });
  for (const count of [1, 2]) assert.equal(await client.call(Bank.methods.pay, 0), count);
});
