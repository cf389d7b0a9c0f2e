import assert from "node:assert/strict";
import { test } from "node:test";
import type { RemoteEntry } from "../remote/driver.ts";
import { type EndpointSlice, mergeSlices, readSlice } from "./endpoint-slice.ts";
import { parseKubernetesService } from "./service-name.ts";

type Endpoints = NonNullable<EndpointSlice["endpoints"]>;

test("pods are up when they are ready, and draining when they terminate", () => {
  const entries = read([
    { addresses: ["10.0.0.1"], targetRef: { name: "a" }, zone: "eu-1a", conditions: { ready: true } },
    { addresses: ["10.0.0.2"], targetRef: { name: "b" }, conditions: { ready: false } },
    { addresses: ["10.0.0.3"], targetRef: { name: "c" }, conditions: { ready: false, terminating: true } },
    { addresses: ["10.0.0.4"] },
  ]);
  assert.deepEqual(entries.map(show), [
    "a 10.0.0.1:50051 up",
    "c 10.0.0.3:50051 draining",
    "10.0.0.4 10.0.0.4:50051 up",
  ]);
  assert.equal(entries[0]?.instance.zone, "eu-1a");
});

test("the port is the only one, the named one, or the given number", () => {
  const two = [
    { name: "http", port: 80 },
    { name: "rpc", port: 50_051 },
  ];
  for (const [text, ports, expected] of [
    ["quotes", [{ name: "", port: 1 }], "a 10.0.0.1:1 up"],
    ["quotes:rpc", two, "a 10.0.0.1:50051 up"],
    ["quotes:7", [], "a 10.0.0.1:7 up"],
    ["quotes", two, 'The Service has 2 ports (http:80, rpc:50051): name one of them, as in "quotes:rpc"'],
    ["quotes:grpc", two, 'The Service has no port named "grpc"; available ports: http:80, rpc:50051'],
    ["quotes:grpc", null, 'The Service has no port named "grpc"; available ports: none'],
  ] as const) {
    const ignored: string[] = [];
    const entries = read([{ addresses: ["10.0.0.1"], targetRef: { name: "a" } }], text, ports, ignored);
    assert.deepEqual([...entries.map(show), ...ignored], [expected], text);
  }
});

test("a pod that is in several slices is one instance, and takes calls if any of them says so", () => {
  const v6 = read([{ addresses: ["fd00::1"], targetRef: { name: "a" } }]);
  const v4 = read([{ addresses: ["10.0.0.1"], targetRef: { name: "a" } }]);
  const leaving = read([{ addresses: ["10.0.0.9"], targetRef: { name: "a" }, conditions: { terminating: true } }]);
  for (const slices of [
    [v6, v4, leaving],
    [leaving, v4, v6],
  ]) {
    assert.deepEqual(mergeSlices(slices).map(show), ["a 10.0.0.1:50051 up"]);
  }
});

function read(
  endpoints: Endpoints,
  text = "quotes",
  ports: EndpointSlice["ports"] = [{ name: "rpc", port: 50_051 }],
  ignored: string[] = [],
): RemoteEntry[] {
  const slice: EndpointSlice = { metadata: { name: "quotes-x", resourceVersion: "1" }, endpoints, ports };
  return readSlice(slice, "example.Quotes", parseKubernetesService(text), (_, error) =>
    ignored.push((error as Error).message),
  );
}

function show({ instance: { id, host, port }, draining }: RemoteEntry): string {
  return `${id} ${host}:${port} ${draining ? "draining" : "up"}`;
}
