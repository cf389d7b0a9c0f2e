// A call through `forward` differs from a direct one only as its two protocols do, and as gateway/differences.ts allows.
import assert from "node:assert/strict";
import { test } from "node:test";
import { gatewayRows } from "./allowed-differences.ts";
import { native, routes, throughGateway } from "./routes.ts";
import { compareRoutes } from "./suite.ts";

const samplePercent = 5;

const forwardingRoutes = [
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
];

const usedRows = compareRoutes(forwardingRoutes, samplePercent);

test("each route is before a gateway, and each route of createClient is behind one", () => {
  const all = [native, ...routes];
  const ofCreateClient = all.filter(({ client }) => typeof client !== "string");
  assert.deepEqual(new Set(forwardingRoutes.map(({ name }) => name)), new Set(all.map(({ name }) => name)));
  assert.deepEqual(new Set(forwardingRoutes.map(({ back }) => back)), new Set(ofCreateClient));
});

test("every difference of a gateway still occurs", () => {
  assert.deepEqual(
    gatewayRows.filter((row) => !usedRows.has(row)),
    [],
  );
});
