import { tcp, type Transport } from "pipit";
import { dubbo } from "pipit/dubbo";
import { grpc } from "pipit/grpc";
import { http } from "pipit/http";
import { thrift } from "pipit/thrift";
import { thriftHttp } from "pipit/thrift/http";
import { udp } from "pipit/transport-udp";
import { tcpStreams } from "@pipit/transport-tcp";
import { webSocketOver } from "../support/web-socket-client.ts";
import type { Contracts, Place } from "./contracts.ts";

/** What encodes a route's messages. */
export type Encoding = "native" | "json" | "protobuf" | "thrift" | "hessian";

/** A way for a call to reach its handler: a protocol, an encoding and a client. */
export interface Route {
  readonly name: string;
  readonly encoding: Encoding;
  readonly server: (contracts: Contracts) => Transport;
  /** The transport of `createClient`, or the name of another client. Default: the server's transport. */
  readonly client?: ((contracts: Contracts) => Transport) | "fetch" | "local" | "plain JSON" | "gRPC-Web";
  /** The start of the client's target. */
  readonly scheme?: "http://" | "ws://";
  /** The places that the protocol or the client does not have. Those that Thrift lacks are not in its contract. */
  readonly lacks?: readonly Place[];
  /** Whether the server passes on the fields in `$unknown`. */
  readonly keepsUnknownFields?: boolean;
  /** If the route's server is a gateway: the route over which it forwards each call. */
  readonly back?: Route;
}

const streams: readonly Place[] = ["requestItem", "replyItem"];
const httpWithProto = ({ proto }: Contracts): Transport => http({ proto: proto.idl });

/** The route that all others are compared with. */
export const native: Route = { name: "native", encoding: "native", server: () => tcp() };

/** Every other route. */
export const routes: readonly Route[] = [
  {
    name: "WebSocket",
    encoding: "native",
    server: () => http({ webSocket: true }),
    client: () => webSocketOver(tcpStreams()),
    scheme: "ws://",
  },
  { name: "UDP", encoding: "native", server: () => udp({ maxDatagramBytes: 16_000 }), lacks: streams },
  { name: "http()", encoding: "json", server: () => http(), scheme: "http://" },
  { name: "fetch", encoding: "json", server: () => http(), client: "fetch", lacks: ["requestItem"] },
  { name: "the local client", encoding: "json", server: () => http(), client: "local", lacks: ["requestItem"] },
  { name: "plain JSON", encoding: "json", server: () => http(), client: "plain JSON", lacks: streams },
  { name: "gRPC", encoding: "protobuf", keepsUnknownFields: true, server: ({ proto }) => grpc({ proto: proto.idl }) },
  { name: "gRPC-Web", encoding: "protobuf", server: httpWithProto, client: "gRPC-Web", lacks: streams },
  {
    name: "Connect",
    encoding: "protobuf",
    server: httpWithProto,
    client: ({ proto }) => http({ proto: proto.idl, encoding: "proto" }),
    scheme: "http://",
  },
  {
    name: "ProtoJSON",
    encoding: "protobuf",
    server: httpWithProto,
    client: ({ proto }) => http({ proto: proto.idl, encoding: "protojson" }),
    scheme: "http://",
  },
  {
    name: "Thrift",
    encoding: "thrift",
    keepsUnknownFields: true,
    server: (contracts) => thrift({ idl: contracts.thrift.idl }),
  },
  {
    name: "unframed compact Thrift",
    encoding: "thrift",
    keepsUnknownFields: true,
    server: (contracts) => thrift({ idl: contracts.thrift.idl }),
    client: (contracts) => thrift({ idl: contracts.thrift.idl, framed: false, protocol: "compact" }),
  },
  {
    name: "Thrift over HTTP",
    encoding: "thrift",
    keepsUnknownFields: true,
    server: (contracts) => thriftHttp({ idl: contracts.thrift.idl }),
    scheme: "http://",
  },
  {
    name: "Dubbo",
    encoding: "hessian",
    keepsUnknownFields: true,
    server: () => dubbo({ protocol: "dubbo" }),
    lacks: streams,
  },
  { name: "Triple", encoding: "hessian", keepsUnknownFields: true, server: () => dubbo() },
];

/** A route through a gateway. */
export type ForwardingRoute = Route & { readonly back: Route };

/** Each route before a gateway, and each that `forward` can use behind one. */
export const forwardingRoutes: readonly ForwardingRoute[] = [
  throughGateway("native", "gRPC"),
  throughGateway("WebSocket", "http()"),
  throughGateway("UDP", "Dubbo"),
  throughGateway("http()", "Triple"),
  throughGateway("fetch", "gRPC"),
  throughGateway("the local client", "Thrift"),
  throughGateway("plain JSON", "native"),
  throughGateway("gRPC", "WebSocket"),
  throughGateway("gRPC-Web", "native"),
  throughGateway("Connect", "ProtoJSON"),
  throughGateway("ProtoJSON", "UDP"),
  throughGateway("Thrift", "Connect"),
  throughGateway("unframed compact Thrift", "Thrift over HTTP"),
  throughGateway("Thrift over HTTP", "native"),
  throughGateway("Dubbo", "unframed compact Thrift"),
  throughGateway("Triple", "http()"),
  throughGateway("native", "fetch"),
  throughGateway("fetch", "fetch"),
];

/** Joins two routes with a gateway. The second one needs `createClient` or a fetch client. */
export function throughGateway(frontName: string, backName: string): ForwardingRoute {
  const [front, back] = [routeNamed(frontName), routeNamed(backName)];
  return { ...front, back };
}

/** The routes that a call takes in turn: one, or two through a gateway. */
export function hopsOf(route: Route): readonly Route[] {
  return route.back === undefined ? [route] : [route, route.back];
}

/** Finds a route. @throws TypeError if none has the name */
export function routeNamed(name: string): Route {
  const route = [native, ...routes].find((candidate) => candidate.name === name);
  if (route === undefined) throw new TypeError(`No route is named "${name}"`);
  return route;
}

/** Whether a route's client is not Pipit's, and so reports only an error's code. */
export function isThirdParty({ client }: Route): boolean {
  return client === "plain JSON" || client === "gRPC-Web";
}
