/** The services of the server in a small container, and a transport for each protocol. */
import { readFileSync } from "node:fs";
import { bool, bytes, i32, serverStream, service, struct, tcp, unary } from "pipit";
import { grpc } from "pipit/grpc";
import { parseProto } from "pipit/protobuf";
import { parseThrift, thrift } from "pipit/thrift";
import { thriftHttp } from "pipit/thrift/http";
import { type Protocol, protocols } from "./contract.ts";

export const containerBytes: number = 512 * 2 ** 20;

/** On a busy machine, either process may pause in the middle of a frame. No timeout must free the frozen clients' replies either. */
export const longTimeouts = { handshakeTimeoutMs: 600_000, keepaliveMs: 600_000 } as const;

/**
 * Asks for a reply of `bytes` after `delayMs`. With 0, the handler is synchronous. With -1, all handlers
 * return one cached file in the same turn.
 */
export interface Order {
  readonly bytes: number;
  readonly delayMs: number;
  readonly isHealthy: boolean;
}

const Order = struct({ bytes: i32, delayMs: i32, isHealthy: bool }, { name: "test.Order" });
const Data = struct({ data: bytes }, { name: "test.Data" });
export const Files = service("test.Files", { read: unary(Order, Data) });
export const Feeds = service("test.Feeds", { download: serverStream(Order, Data) });

const proto = parseProto(`
  syntax = "proto3";
  package test;
  message Order { int32 bytes = 1; int32 delay_ms = 2; bool is_healthy = 3; }
  message Data { bytes data = 1; }
  service Files { rpc Read (Order) returns (Data); }
  service Feeds { rpc Download (Order) returns (stream Data); }`);
const idl = parseThrift(`
  struct Data { 1: binary data }
  service Files { Data read(1: i32 bytes, 2: i32 delayMs, 3: bool isHealthy) }`);

/** The server's process is a bundle in another folder, so it gets this one from its parent. */
export const certificates: string =
  process.env["PIPIT_TEST_CERTIFICATES"] ??
  new URL("../../../../packages/transport-tcp/test/certificates/", import.meta.url).href;
const pem = (name: string): string => readFileSync(new URL(name, certificates), "utf8");

export const containerProtocols: Readonly<Record<string, Protocol>> = {
  ...protocols,
  TLS: {
    transport: () => tcp({ tls: { cert: pem("server.pem"), key: pem("server.key") } }),
    clientTransport: () => tcp({ tls: { ca: pem("authority.pem") } }),
  },
  gRPC: { ...protocols["gRPC"], transport: () => grpc({ proto }) },
  Thrift: { ...protocols["Thrift"], transport: () => thrift({ idl }) },
  "Thrift over HTTP": { ...protocols["Thrift over HTTP"], transport: () => thriftHttp({ idl }) },
};
