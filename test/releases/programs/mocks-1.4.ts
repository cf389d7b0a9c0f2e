// Fully typed mocks of what 1.4 added. They have exactly its members, and must compile with every later release:
// never add a member here. Prints what today's code does with them.
import {
  createServer,
  databaseReplyStore,
  type DatabaseReplyStore,
  type DatabaseReplyStoreOptions,
  type migrated,
  type ReplyRow,
  service,
  stepKey,
  string,
  unary,
} from "pipit";
import { createLocalClient, httpHandler } from "pipit/http";

interface Transaction {
  readonly name: string;
  readonly rows: Map<string, ReplyRow>;
}

export const row: ReplyRow = {
  id: "",
  call: "[]",
  digest: "",
  expires: new Date(0),
  error: null,
  body: new Uint8Array(1),
};
export const fixedKey: typeof stepKey = ({ idempotencyKey }, step) => `${idempotencyKey}/${step}`;
export const unmigrated: typeof migrated = (codec) => codec;

let committed = new Map<string, ReplyRow>();
let previous: Promise<unknown> = Promise.resolve();
const options: DatabaseReplyStoreOptions<Transaction> = {
  // One at a time, each on a copy of the table.
  transaction(run, _timeoutMs) {
    const running = previous.then(async () => {
      const result = await run({ name: "a transaction", rows: new Map(committed) });
      committed = result.transaction.rows;
      return result;
    });
    previous = running.catch(() => undefined);
    return running;
  },
  insert({ rows }, inserted) {
    if (rows.has(inserted.id)) throw new Error("Duplicate key");
    rows.set(inserted.id, inserted);
  },
  // Only the columns that 1.4 reads.
  find({ rows }, id) {
    const found = rows.get(id);
    return found === undefined
      ? null
      : { call: found.call, digest: found.digest, error: found.error, body: found.body };
  },
  update: ({ rows }, id, { error, body }) => rows.set(id, { ...(rows.get(id) as ReplyRow), error, body }),
  prune({ rows }, now) {
    for (const [id, { expires }] of rows) if (expires < now) rows.delete(id);
  },
  ttlMs: 60_000,
};

const mock: DatabaseReplyStore<Transaction> = {
  claim: () => ({ type: "claimed", commit() {} }),
  transactionOf: () => ({ name: "a mock", rows: new Map() }),
};

const Orders = service("earlier.Mocked", { place: unary(string, string, { idempotency: "once" }) });
const keyLengths: number[] = [];
let runs = 0;

/** Sends one call to a new server with this store. */
async function place(replyStore: DatabaseReplyStore<Transaction>): Promise<string> {
  const server = createServer({ replyStore }).handle(Orders, {
    place(_item, context) {
      keyLengths.push(stepKey(context, "charge").length);
      return `run ${++runs} in ${replyStore.transactionOf(context).name}`;
    },
  });
  const reply = await createLocalClient(Orders, httpHandler(server)).place("tea", { idempotencyKey: "cart-7" });
  await server.close();
  return reply;
}

const replies = [await place(databaseReplyStore(options)), await place(databaseReplyStore(options))];
const columns = Array.from(committed.values(), (stored) => Object.keys(stored).sort());
console.log(JSON.stringify({ replies, columns, mocked: await place(mock), keyLengths }));
