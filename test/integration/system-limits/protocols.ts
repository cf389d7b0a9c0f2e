import { message, oneway, service, string, tcp, type Transport, unary } from "pipit";
import { dubbo } from "pipit/dubbo";
import { grpc } from "pipit/grpc";
import { http } from "pipit/http";
import { parseProto } from "pipit/protobuf";
import { parseThrift, thrift } from "pipit/thrift";
import { udp } from "pipit/transport-udp";

export const host = "127.0.0.1";
/** Long enough for a busy machine. */
export const timeoutMs = 60_000;

const Text = message({ text: string });
export const Echo = service("edges.Echo", { echo: unary(Text, Text) });
export const Events = service("edges.Events", { record: oneway(string) });

const proto = parseProto(`syntax = "proto3"; package edges;
  message Text { string text = 1; } service Echo { rpc Echo(Text) returns (Text); }`);
const idl = parseThrift("struct Text { 1: string text } service Echo { Text echo(1: string text) }");

/** The transports that serve {@link Echo}. */
export const transports = {
  native: () => tcp(),
  gRPC: () => grpc({ proto }),
  Triple: () => dubbo(),
  "dubbo://": () => dubbo({ protocol: "dubbo" }),
  HTTP: () => http(),
  "binary Thrift": () => thrift({ idl }),
  "compact Thrift": () => thrift({ idl, protocol: "compact" }),
  UDP: () => udp(),
} satisfies Record<string, () => Transport>;

export type Protocol = keyof typeof transports;
export const protocols = Object.keys(transports) as readonly Protocol[];
