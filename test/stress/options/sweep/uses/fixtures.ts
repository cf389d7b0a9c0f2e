import { readFileSync } from "node:fs";
import { isRpcError, oneway, serverStream, service, string, struct, unary } from "pipit";
import { parseProto } from "pipit/protobuf";
import { parseThrift } from "pipit/thrift";
import { certificateFile } from "../../../../../packages/registry-drivers/peers/servers/certificates.ts";

export const Text = struct({ text: string });
export const empty = { text: "" };
export const echo = <T>(request: T): T => request;

export const Unary = service("t.Echo", { say: unary(Text, Text, { compress: true }), wait: unary(Text, Text) });
export const Streams = service("t.Streams", { list: serverStream(Text, Text) });
export const Events = service("t.Events", { notify: oneway(Text) });
export const Shop = service("t.Shop", { pay: unary(Text, Text, { idempotency: "once" }) });

export const proto = parseProto(`syntax = "proto3"; package t;
  message Text { string text = 1; }
  service Echo { rpc Say(Text) returns (Text); rpc Wait(Text) returns (Text); }
  service Streams { rpc List(Text) returns (stream Text); }`);

export const idl = parseThrift(`namespace * t
  struct Text { 1: required string text }
  service Echo { Text say(1: string text), Text wait(1: string text) }
  service Events { oneway void notify(1: string text) }`);

export const ca = readFileSync(certificateFile("authority.pem"), "utf8");

export async function count(items: AsyncIterable<unknown>): Promise<number> {
  let total = 0;
  for await (const _ of items) total++;
  return total;
}

/** The status code of a call that is expected to fail. */
export async function codeOf(call: Promise<unknown>): Promise<string> {
  try {
    await call;
    return "ok";
  } catch (error) {
    if (isRpcError(error)) return error.code;
    throw error;
  }
}
