import {
  array,
  bidi,
  bool,
  bytes,
  clientStream,
  enumeration,
  f64,
  i32,
  i64,
  map,
  Metadata,
  oneway,
  optional,
  record,
  serverStream,
  service,
  string,
  struct,
  tcp,
  type Transport,
  unary,
} from "pipit";
import { dubbo } from "pipit/dubbo";
import { grpc } from "pipit/grpc";
import { parseProto } from "pipit/protobuf";
import { parseThrift, thrift } from "pipit/thrift";

/* Contracts that all protocols can carry, in one service for each feature that some protocol lacks. */

export type Protocol = "native" | "grpc" | "thrift" | "thrift-compact" | "dubbo" | "triple";

const Text = struct({ text: string }, { name: "earlier.Text" });
const Count = struct({ count: i32 }, { name: "earlier.Count" });
const Blob = struct({ data: bytes }, { name: "earlier.Blob" });
const errors = { soldOut: struct({ left: i32 }, { name: "earlier.SoldOut" }) };
const Order = struct(
  {
    id: i64,
    item: string,
    price: f64,
    gift: bool,
    state: enumeration(["open", "paid"], { name: "earlier.State" }),
    note: optional(string),
    lines: array(Text),
    quantities: record(i32),
    shelves: map(i32, string),
  },
  { name: "earlier.Order" },
);

export const Calls = service("earlier.Calls", {
  echo: unary(Order, Order),
  blob: unary(Blob, Blob),
  compressed: unary(Text, Text, { compress: true }),
  refuse: unary(Text, Text, { errors }),
  note: oneway(Text),
  noted: unary(Text, Text),
});

/** Not over Thrift. */
export const Headers = service("earlier.Headers", { read: unary(Text, Text) });

/** Not over Thrift. */
export const Orders = service("earlier.Orders", { place: unary(Order, Text, { idempotency: "once", errors }) });

/** Not over Thrift and `dubbo://`. */
export const Streams = service("earlier.Streams", {
  count: serverStream(Count, Count),
  sum: clientStream(Count, Count),
  chat: bidi(Text, Text),
});

/** A service before and after it got a method. Neither that method nor the new service is idempotent. */
export const Before = service("earlier.Growing", { first: unary(Text, Count) });
export const After = service("earlier.Growing", { first: unary(Text, Count), added: unary(Text, Count) });
export const Added = service("earlier.Added", { fresh: unary(Text, Count) });

/** @param upgraded whether the IDL has the new method and the new service */
function protoOf(upgraded: boolean): string {
  return `
    syntax = "proto3";
    package earlier;
    message Text { string text = 1; }
    message Count { int32 count = 1; }
    message Blob { bytes data = 1; }
    message SoldOut { int32 left = 1; }
    message Empty {}
    enum State { OPEN = 0; PAID = 1; }
    message Order {
      int64 id = 1; string item = 2; double price = 3; bool gift = 4; State state = 5; optional string note = 6;
      repeated Text lines = 7; map<string, int32> quantities = 8; map<int32, string> shelves = 9;
    }
    service Calls {
      rpc Echo(Order) returns (Order);
      rpc Blob(.earlier.Blob) returns (.earlier.Blob);
      rpc Compressed(Text) returns (Text);
      rpc Refuse(Text) returns (Text);
      rpc Note(Text) returns (Empty);
      rpc Noted(Text) returns (Text);
    }
    service Headers { rpc Read(Text) returns (Text); }
    service Orders { rpc Place(Order) returns (Text); }
    service Streams {
      rpc Count(.earlier.Count) returns (stream .earlier.Count);
      rpc Sum(stream .earlier.Count) returns (.earlier.Count);
      rpc Chat(stream Text) returns (stream Text);
    }
    service Growing { rpc First(Text) returns (Count); ${upgraded ? "rpc Added(Text) returns (Count);" : ""} }
    ${upgraded ? "service Added { rpc Fresh(Text) returns (Count); }" : ""}`;
}

function thriftOf(upgraded: boolean): string {
  return `
    namespace * earlier
    struct Text { 1: string text }
    struct Count { 1: i32 count }
    struct Blob { 1: binary data }
    exception SoldOut { 1: i32 left }
    enum State { OPEN = 0, PAID = 1 }
    struct Order {
      1: i64 id, 2: string item, 3: double price, 4: bool gift, 5: State state, 6: optional string note,
      7: list<Text> lines, 8: map<string, i32> quantities, 9: map<i32, string> shelves
    }
    service Calls {
      Order echo(1: Order request)
      Blob blob(1: Blob request)
      Text compressed(1: Text request)
      Text refuse(1: Text request) throws (1: SoldOut soldOut)
      oneway void note(1: Text request)
      Text noted(1: Text request)
    }
    service Growing { Count first(1: Text request) ${upgraded ? "Count added(1: Text request)" : ""} }
    ${upgraded ? "service Added { Count fresh(1: Text request) }" : ""}`;
}

/** Metadata with several values per name. */
export function repeated(name: string): Metadata {
  return new Metadata()
    .append(name, "a")
    .append(name, "b")
    .append(`${name}-bin`, Uint8Array.of(1))
    .append(`${name}-bin`, Uint8Array.of(2));
}

/** What `get` returns for the metadata of {@link repeated}, and all names. */
export function readRepeated(metadata: Metadata | undefined, name: string): string {
  return `${Array.from(metadata ?? [], ([each]) => each)
    .filter((each) => !each.startsWith("tri-"))
    .join()}: ${metadata?.text(name)} ${String(Array.from(metadata?.get(`${name}-bin`) as Uint8Array))}`;
}

export function transportOf(protocol: Protocol, upgraded = true, userAgent?: string): Transport {
  if (userAgent !== undefined) return grpc({ proto: parseProto(protoOf(upgraded)), userAgent });
  if (protocol === "native") return tcp();
  if (protocol === "grpc") return grpc({ proto: parseProto(protoOf(upgraded)), reflection: true });
  if (protocol === "dubbo" || protocol === "triple") return dubbo({ protocol });
  const idl = parseThrift(thriftOf(upgraded));
  return thrift(protocol === "thrift" ? { idl } : { idl, protocol: "compact", framed: false, multiplexed: true });
}
