import { bidi, i32, oneway, serverStream, service, string, struct, tuple, unary } from "pipit";
import { parseProto } from "pipit/protobuf";
import { parseThrift } from "pipit/thrift";
import * as z from "zod";

const Line = z.object({ sku: z.string().min(1), count: z.int().positive(), tags: z.array(z.string()).default([]) });
const Order = z.object({
  id: z.string(),
  placedAt: z.date(),
  due: z.instanceof(Temporal.PlainDate),
  cents: z.bigint(),
});
const user = { access: "user" } as const;

/** Called through the gateway. */
export const Shop = service("soak.Shop", {
  find: unary(z.string(), Order, { ...user, idempotency: "safe", errors: { unknown: z.object({ id: z.string() }) } }),
  buy: unary(z.array(Line), z.int(), { ...user, idempotency: "once", compress: true }),
  rename: unary(
    z.string().refine(async (name) => name !== ""),
    z.string(),
    user,
  ),
  copy: unary(z.object({ file: z.file() }), z.object({ file: z.file() }), user),
  erase: unary(z.string(), z.string(), { access: ["admin"] }),
  crash: unary(z.string(), z.string(), user),
  hang: unary(z.string(), z.string(), user),
  watch: serverStream(z.string(), z.int(), { ...user, subscription: true }),
  chat: bidi(z.string(), z.string(), user),
});

const Text = struct({ text: string });

// The other contracts are called on the backend, each over one protocol.
export const Echo = service("soak.Echo", { say: unary(Text, Text), chat: bidi(Text, Text) });
export const echoProto = parseProto(`
  syntax = "proto3";
  package soak;
  message Text { string text = 1; }
  service Echo {
    rpc Say(Text) returns (Text);
    rpc Chat(stream Text) returns (stream Text);
  }
`);
export const Greeter = service("Greeter", { greet: unary(struct({ name: string }), string) });
export const greeterIdl = parseThrift("service Greeter { string greet(1: string name) }");
export const Adder = service("org.example.Adder", { add: unary(tuple([i32, i32]), i32) });
export const Sensor = service("soak.Sensor", { report: oneway(i32), double: unary(i32, i32, { idempotency: "safe" }) });
