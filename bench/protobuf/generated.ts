/** Compares the contracts of `pipit generate` with hand-written ones, which have numbers for bigints and check no property names. */
import assert from "node:assert/strict";
import { type AnyCodec, array, date, type EncodeOptions, i32, optional, record, string, struct } from "@pipit/codec";
import type { EmbeddedIdl } from "@pipit/core";
import { parseProto, protobuf } from "@pipit/protobuf";
import { loadThrift, parseThrift, thriftCodec } from "@pipit/thrift";
import { BenchRecord, idl, Page } from "../realistic/bench.gen.ts";
import { makeRecords } from "../realistic/records.ts";
import { interleave, type Pace } from "../support/interleave.ts";
import { settle } from "../support/settle.ts";
import { showVariedText } from "../support/show-varied-text.ts";
import { printTable } from "../support/table.ts";
import { generatedOrder, Order, order, proto } from "./messages.ts";

interface Encoding {
  encode(value: never, options?: EncodeOptions): Uint8Array;
  decode(bytes: Uint8Array): unknown;
}

const orderProto = parseProto(proto);
const orderThrift = parseThrift(`
struct Address { 1: string street, 2: string city, 3: string zip, 4: string country }
struct Item { 1: string sku, 2: string name, 3: i32 quantity, 4: double price }
struct Order {
  1: i32 id, 2: string customer, 3: string email, 4: string status, 5: string currency, 6: double total, 7: double tax,
  8: double discount, 9: bool paid, 10: i32 priority, 11: i64 createdAt, 12: i64 updatedAt, 13: string note, 14: string coupon,
  15: string channel, 16: string warehouse, 17: double weight, 18: Address address, 19: list<string> tags, 20: list<Item> items
}
service Orders { void put(1: Order order) }`);
const put = loadThrift(orderThrift)["Orders"]?.methods["put"] as unknown as { request: AnyCodec; idl: EmbeddedIdl };

const benchProto = parseProto(Object.values(idl.files).join(""));
const Entry = struct({ id: string, title: string, quantity: i32, created: optional(date), labels: record(string) });
const records = makeRecords().map(({ created, ...rest }) => ({
  ...rest,
  created: new Date(created.seconds * 1000 + 123),
}));

const rows: Readonly<Record<string, [handWritten: Encoding, generated: Encoding, value: unknown]>> = {
  "Protobuf: the order": [
    protobuf(Order, orderProto, "bench.Order"),
    protobuf(generatedOrder, orderProto, "bench.Order"),
    order,
  ],
  "Protobuf: a record": [protobuf(Entry, benchProto, "bench.Record"), protobuf(BenchRecord), records[0]],
  "Protobuf: 100 records": [
    protobuf(struct({ records: array(Entry) }), benchProto, "bench.Page"),
    protobuf(Page),
    { records },
  ],
  "Thrift: the order": [thriftCodec(Order, orderThrift, "Order"), thriftCodec(put.request, put.idl, "Order"), order],
};

/** Prints the time that generated contracts take, relative to hand-written ones. */
export async function compareGenerated(pace: Pace): Promise<void> {
  const lines: string[][] = [];
  for (const [title, [handWritten, generated, value]] of Object.entries(rows)) {
    const bytes = Buffer.from(handWritten.encode(value as never));
    const decoded = generated.decode(bytes);
    assert.deepEqual(Buffer.from(generated.encode(decoded as never)), bytes);
    const plain = handWritten.decode(bytes);
    showVariedText(plain, (varied) => handWritten.encode(varied));
    showVariedText(decoded, (varied) => generated.encode(varied));
    const rates = await interleave(
      [
        {
          name: "hand-written encode",
          work: (input) => handWritten.encode(input, { copy: false }),
          input: plain,
        },
        { name: "generated encode", work: (input) => generated.encode(input, { copy: false }), input: decoded },
        { name: "hand-written decode", work: (input) => handWritten.decode(input), input: bytes },
        { name: "generated decode", work: (input) => generated.decode(input), input: bytes },
      ],
      { ...pace, settle },
    );
    const ns = (name: string): number => 1e9 / (rates.get(name) as number);
    const ratios = ["encode", "decode"].map((what) =>
      (ns(`generated ${what}`) / ns(`hand-written ${what}`)).toFixed(2),
    );
    const times = ["generated", "hand-written"].map(
      (kind) => `${ns(`${kind} encode`).toFixed(0)} / ${ns(`${kind} decode`).toFixed(0)}`,
    );
    lines.push([title, ...ratios, ...times]);
  }
  console.log("\nGenerated ÷ hand-written contracts, then the ns to encode / decode one message:\n");
  printTable(["message", "encode", "decode", "generated", "hand-written"], lines);
}
