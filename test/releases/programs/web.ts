import {
  array,
  bidi,
  bytes,
  clientStream,
  date,
  enumeration,
  f64,
  i64,
  map,
  nullable,
  oneway,
  optional,
  serverStream,
  service,
  set,
  string,
  struct,
  u32,
  unary,
  union,
} from "pipit";
import { z } from "zod";

/* A contract for HTTP, WebSocket and UDP. */

const Order = struct({
  id: i64,
  item: string,
  prices: array(f64),
  state: enumeration(["open", "paid"]),
  placedAt: date,
  photo: bytes,
  note: optional(string),
  coupon: nullable(string),
  tags: set(string),
  shelves: map(u32, string),
  payment: union({ card: string, cash: u32 }),
});

export const order = {
  id: -(2n ** 62n),
  item: "Grüße, 世界 🐦",
  prices: [0.1, Number.POSITIVE_INFINITY],
  state: "paid" as const,
  placedAt: new Date("2030-01-31T12:00:00Z"),
  photo: Uint8Array.of(0, 128, 255),
  coupon: null,
  tags: new Set(["gift"]),
  shelves: new Map([[9, "top"]]),
  payment: { type: "cash" as const, value: 5 },
};

const Signup = z.object({ name: z.string().min(2), day: z.string(), visits: z.coerce.bigint() });
const Account = z.object({ name: z.string(), day: z.string(), visits: z.string() });

export const Web = service("earlier.Web", {
  echo: unary(Order, Order),
  signUp: unary(Signup, Account),
  untyped: unary(),
  keysOf: unary(Account.partial(), array(string)),
  refuse: unary(string, string, { errors: { soldOut: struct({ left: u32 }) } }),
  greet: unary(string, string),
  once: unary(string, u32, { idempotency: "once" }),
  note: oneway(string),
  noted: unary(string, string),
});

/** Not over UDP. */
export const Feed = service("earlier.Feed", { count: serverStream(u32, u32), quiet: serverStream(u32, u32) });

/** Only for the full client. */
export const Uploads = service("earlier.Uploads", { size: clientStream(string, u32), echo: bidi(u32, u32) });

export const udpKey: Uint8Array = new Uint8Array(32).fill(7);
