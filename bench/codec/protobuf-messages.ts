import { type AnyCodec, array, bool, f64, int, string, struct, u32 } from "@pipit/codec";
import { parseProto, type ProtoMessage } from "@pipit/protobuf";
import { losslessCodecs } from "@pipit/protobuf/internal";
import { sampleOrder } from "../support/order.ts";

/** The file that all implementations read. */
export const proto = `
syntax = "proto3";
package bench;
message Greet { string name = 1; }
message Address { string street = 1; string city = 2; string zip = 3; string country = 4; }
message Item { string sku = 1; string name = 2; uint32 quantity = 3; double price = 4; }
message Order {
  uint32 id = 1; string customer = 2; string email = 3; string status = 4; string currency = 5; double total = 6; double tax = 7;
  double discount = 8; bool paid = 9; uint32 priority = 10; int64 createdAt = 11; int64 updatedAt = 12; string note = 13; string coupon = 14;
  string channel = 15; string warehouse = 16; double weight = 17; Address address = 18; repeated string tags = 19; repeated Item items = 20;
}
`;

/** A message to measure. */
export interface BenchMessage {
  readonly name: string;
  /** The full name of its type in {@link proto}. */
  readonly type: string;
  readonly title: string;
  readonly codec: AnyCodec;
  readonly value: object;
  /** How often it is encoded or decoded in one slice. */
  readonly slice: number;
  /** The value as the contract has it, if that differs from `value`. */
  readonly ours?: object;
}

const Address = struct({ street: string, city: string, zip: string, country: string });
const Item = struct({ sku: string, name: string, quantity: u32, price: f64 });
/** The hand-written contract of the order. */
const Order = struct({
  id: u32,
  customer: string,
  email: string,
  status: string,
  currency: string,
  total: f64,
  tax: f64,
  discount: f64,
  paid: bool,
  priority: u32,
  createdAt: int,
  updatedAt: int,
  note: string,
  coupon: string,
  channel: string,
  warehouse: string,
  weight: f64,
  address: Address,
  tags: array(string),
  items: array(Item),
});

/** The order of the HTTP benchmark, with eleven items. */
const order = {
  ...sampleOrder,
  coupon: "AUTUMN-2026-A",
  channel: "online shop, phone",
  items: Array.from({ length: 11 }, (_, i) => ({
    sku: `SKU-${1000 + i}`,
    name: `Brass gear, size ${i + 1}`,
    quantity: i + 1,
    price: 19.99 + i,
  })),
};

/** The contract of `Order` that `pipit generate` writes. */
const generatedOrder = losslessCodecs()(parseProto(proto).types.get("bench.Order") as ProtoMessage);

/** The messages of the table `protobuf`. */
export const messages: readonly BenchMessage[] = [
  {
    name: "greeting",
    type: "bench.Greet",
    slice: 200_000,
    title: "a greeting",
    codec: struct({ name: string }),
    value: { name: "world" },
  },
  { name: "order", type: "bench.Order", slice: 8000, title: "an order of 20 fields", codec: Order, value: order },
  {
    name: "generated",
    type: "bench.Order",
    slice: 8000,
    title: "an order of 20 fields by a generated contract",
    codec: generatedOrder,
    value: order,
    ours: { ...order, createdAt: BigInt(order.createdAt), updatedAt: BigInt(order.updatedAt) },
  },
];
