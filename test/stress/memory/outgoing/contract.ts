/** The services whose output is measured, and a transport for each protocol. */
import { tcpStreams } from "@pipit/transport-tcp";
import { i32, serverStream, service, string, struct, type Transport, tcp, unary } from "pipit";
import { dubbo } from "pipit/dubbo";
import { grpc } from "pipit/grpc";
import { http } from "pipit/http";
import { parseProto } from "pipit/protobuf";
import { parseThrift, thrift } from "pipit/thrift";
import { thriftHttp } from "pipit/thrift/http";
import { webSocketOver } from "../../../../packages/conformance/test/support/web-socket-client.ts";

const Size = struct({ bytes: i32 }, { name: "test.Size" });
const Text = struct({ text: string }, { name: "test.Text" });

/** The contracts, with or without compression. A `Size` asks for replies of that size. */
export function contractsOf(compress: boolean) {
  return {
    Files: service("test.Files", { read: unary(Size, Text, { compress }), write: unary(Text, Size) }),
    Feeds: service("test.Feeds", {
      download: serverStream(Size, Text, { compress }),
      watch: serverStream(Size, Text, { compress, subscription: true }),
    }),
  };
}

const proto = parseProto(`
  syntax = "proto3";
  package test;
  message Size { int32 bytes = 1; }
  message Text { string text = 1; }
  service Files {
    rpc Read (Size) returns (Text);
    rpc Write (Text) returns (Size);
  }
  service Feeds {
    rpc Download (Size) returns (stream Text);
    rpc Watch (Size) returns (stream Text);
  }`);
const idl = parseThrift(`
  struct Size { 1: i32 bytes }
  struct Text { 1: string text }
  service Files {
    Text read(1: i32 bytes)
    Size write(1: string text)
  }`);

/** How to speak a protocol, and what it lacks. */
export interface Protocol {
  readonly transport: () => Transport;
  /** Default: `transport`. */
  readonly clientTransport?: () => Transport;
  readonly scheme?: string;
  /** Whether `node:http` serves the calls, through `httpHandler`. */
  readonly isMounted?: boolean;
  readonly lacks?: readonly ("streams" | "compression" | "unary compression" | "multiplexing" | "flow control")[];
}

/** Every protocol but UDP, whose sender never waits for a reader. */
export const protocols: Readonly<Record<string, Protocol>> = {
  native: { transport: () => tcp() },
  WebSocket: {
    transport: () => http({ webSocket: true }),
    clientTransport: () => webSocketOver(tcpStreams()),
    scheme: "ws://",
    lacks: ["compression"],
  },
  gRPC: { transport: () => grpc({ proto }) },
  Triple: { transport: () => dubbo(), lacks: ["unary compression"] },
  "HTTP/2": { transport: () => http({ httpVersion: "2" }) },
  "HTTP/1.1": { transport: () => http(), lacks: ["multiplexing"] },
  "mounted HTTP": { transport: () => http(), isMounted: true, lacks: ["multiplexing"] },
  Thrift: { transport: () => thrift({ idl }), lacks: ["streams", "compression", "flow control"] },
  "Thrift over HTTP": { transport: () => thriftHttp({ idl }), lacks: ["streams", "compression", "multiplexing"] },
  "dubbo://": { transport: () => dubbo({ protocol: "dubbo" }), lacks: ["streams", "compression", "flow control"] },
};
