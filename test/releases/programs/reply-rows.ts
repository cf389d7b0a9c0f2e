// Each line of input is a `RowsCommand`. It makes the same `once` calls on a server whose reply table has these rows, and
// prints a `RowsResult`. The reply has every kind of schema.
import { createInterface } from "node:readline";
import { inspect } from "node:util";
import * as p from "pipit";

/** The columns that a retry reads, with the body in hex, by the row's id. */
type Rows = Record<string, Pick<p.ReplyRow, "call" | "digest" | "error"> & { readonly body: string | null }>;

export interface RowsCommand {
  readonly contract: "original" | "reordered" | "renamed" | "with a required field";
  /** Whether the reply has so many fields that its schema is too large to store as plain text. */
  readonly isLarge: boolean;
  readonly rows: Rows;
}

export interface RowsResult {
  readonly rows: Rows;
  /** How often the handler ran. */
  readonly runs: number;
  /** The reply and the declared error's data, as text with sorted keys, or the codes of other errors. */
  readonly results: readonly string[];
}

type Fields = Readonly<Record<string, readonly [codec: unknown, value: unknown]>>;

/** The codec of a version of the contract, and the value that its handler returns. */
function receiptOf({ contract, isLarge }: RowsCommand): readonly [p.Codec<unknown>, unknown] {
  const ordered = <T>(list: readonly T[]): readonly T[] => (contract === "reordered" ? list.toReversed() : list);
  const members = <T extends object>(of: T): T => Object.fromEntries(ordered(Object.entries(of))) as T;
  const Point = p.struct(members({ x: p.u32, y: p.u32 }));
  const Tree: p.Codec<unknown> = p.struct(members({ name: p.string, children: p.array(p.lazy(() => Tree)) })) as never;
  const point = { x: 1, y: 2 };
  const counters = Array.from({ length: isLarge ? 200 : 0 }, (_, i) => [`counterWithALongName${i}`, [p.u32, i]]);
  const fields: Fields = members({
    [contract === "renamed" ? "total" : "cents"]: [p.u32, 999],
    ...(contract === "with a required field" && { currency: [p.string, "EUR"] as const }),
    größe: [p.string, "Tee 🐦"],
    unsigned: [p.tuple([p.u8, p.u16, p.u64, p.uint]), [255, 65_535, 2n ** 63n, 2 ** 50]],
    signed: [p.tuple([p.i8, p.i16, p.i32, p.i64, p.int]), [-1, -2, -3, -4n, -5]],
    others: [p.tuple([p.bool, p.f32, p.f64, p.date, p.bytes]), [true, 1.5, Math.PI, new Date(5), Uint8Array.of(1)]],
    uuid: [p.uuid, "123e4567-e89b-12d3-a456-426614174000"],
    any: [p.any, { list: [1, "two", null] }],
    optional: [p.optional(Point), point],
    nullable: [p.nullable(Point), point],
    array: [p.array(Point), [point]],
    set: [p.set(p.string), new Set(["a"])],
    record: [p.record(Point), { a: point }],
    map: [p.map(p.u32, Point), new Map([[7, point]])],
    union: [p.union(members({ at: Point, none: p.bool })), { type: "at", value: point }],
    enumeration: [p.enumeration(ordered(["open", "paid"]) as ["open", "paid"]), "paid"],
    typedArray: [p.typedArray(Float32Array), Float32Array.of(1, 2.5)],
    recursive: [Tree, { name: "a", children: [{ name: "b", children: [] }] }],
    ...(Object.fromEntries(counters) as Fields),
  });
  const column = (index: 0 | 1) => Object.fromEntries(Object.entries(fields).map(([name, of]) => [name, of[index]]));
  const options = contract === "renamed" ? { aliases: { total: ["cents"] } } : {};
  return [p.struct(column(0) as Record<string, p.Codec<unknown>>, options) as never, column(1)];
}

function storeOf(rows: Rows): p.ReplyStore {
  const hexOf = (body: Uint8Array | null): string | null => body && Buffer.from(body).toString("hex");
  return p.databaseReplyStore<Rows>({
    async transaction(run) {
      const copy = { ...rows };
      const result = await run(copy);
      Object.assign(rows, copy);
      return result;
    },
    insert(table, { id, call, digest, error, body }) {
      if (id in table) throw new Error("Duplicate key");
      table[id] = { call, digest, error, body: hexOf(body) };
    },
    find(table, id) {
      const row = table[id];
      return row && { ...row, body: row.body === null ? null : Buffer.from(row.body, "hex") };
    },
    update: (table, id, { error, body }) => Object.assign(table[id] ?? {}, { error, body: hexOf(body) }),
    prune() {},
  });
}

async function buyTwoItems(command: RowsCommand): Promise<RowsResult> {
  const { rows } = command;
  const [Receipt, receipt] = receiptOf(command);
  const Shop = p.service("rows.Shop", {
    buy: p.unary(p.string, Receipt, { idempotency: "once", errors: { soldOut: Receipt } }),
  });
  let runs = 0;
  await using server = p.createServer({ replyStore: storeOf(rows), onError() {} }).handle(Shop, {
    buy(item, { error }) {
      runs++;
      if (item === "sold out") throw error("soldOut", receipt);
      return receipt;
    },
  });
  await using client = p.createClient({ target: `127.0.0.1:${(await server.listen()).port}` });
  const textOf = (value: unknown): string => inspect(value, { sorted: true, depth: null });
  const results: string[] = [];
  for (const item of ["tea", "sold out"]) {
    const call = client.service(Shop).buy(item, { idempotencyKey: item, timeoutMs: 120_000 });
    results.push(
      await call.then(textOf, ({ error, data, code }: p.RpcError) => (error === "soldOut" ? textOf(data) : code)),
    );
  }
  return { rows, runs, results };
}

console.log("0");
for await (const line of createInterface(process.stdin)) {
  console.log(JSON.stringify(await buyTwoItems(JSON.parse(line) as RowsCommand)));
}
