import { serverStream, service, string, struct, unary } from "pipit";
import { parseProto } from "pipit/protobuf";

/** What a handler does after it has recorded its run. */
export type Action = "reply" | "fail" | "hang";

const Order = struct({ id: string, action: string });
const Receipt = struct({ server: string });

/** The unary methods are named after their idempotency. */
export const Shop = service("envoy.Shop", {
  once: unary(Order, Receipt, { idempotency: "once" }),
  none: unary(Order, Receipt),
  safe: unary(Order, Receipt, { idempotency: "safe" }),
  watch: serverStream(Order, Receipt),
});

export const proto = parseProto(`
  syntax = "proto3";
  package envoy;
  message Order { string id = 1; string action = 2; }
  message Receipt { string server = 1; }
  service Shop {
    rpc Once (Order) returns (Receipt);
    rpc None (Order) returns (Receipt);
    rpc Safe (Order) returns (Receipt);
    rpc Watch (Order) returns (stream Receipt);
  }`);

export const maxConcurrentCalls = 64;
