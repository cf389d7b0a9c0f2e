import assert from "node:assert/strict";
import { test } from "node:test";
import { formatAddress } from "@pipit/core/internal";
import type { RemoteEntry } from "../remote/driver.ts";
import { type EndpointSlice, mergeSlices, readSlice, type SliceEndpoint } from "./endpoint-slice.ts";
import { parseKubernetesService } from "./service-name.ts";

type Endpoints = NonNullable<EndpointSlice["endpoints"]>;

test("pods are up when they are ready, and draining when they terminate", () => {
  const entries = read([
    { addresses: ["10.0.0.1"], targetRef: { name: "a" }, zone: "eu-1a", conditions: { ready: true } },
    { addresses: ["10.0.0.2"], targetRef: { name: "b" }, conditions: { ready: false } },
    { addresses: ["10.0.0.3"], targetRef: { name: "c" }, conditions: { ready: false, terminating: true } },
    { addresses: ["10.0.0.4"] },
  ]);
  assert.deepEqual(merged([entries]), [
    "a 10.0.0.1:50051 up",
    "c 10.0.0.3:50051 draining",
    "10.0.0.4 10.0.0.4:50051 up",
  ]);
  assert.equal(entries[0]?.entry.instance.zone, "eu-1a");
});

test("a tagged slice wins, and a ready canary does not displace untagged pods that still serve", () => {
  const pod = (name: string, terminating = false): Endpoints[number] => ({
    addresses: ["10.0.0.1"],
    targetRef: { name },
    conditions: { terminating },
  });
  const show = (stable: Endpoints, endpoints: Endpoints): string[] => {
    const metadata = { name: "x", resourceVersion: "1", labels: { "pipit-tag": "canary" } };
    const canary = readSlice({ metadata, endpoints }, "s", parseKubernetesService("quotes:1"), () => undefined);
    const [entries] = mergeSlices([read(stable), canary], "IPv4");
    return entries.map(({ instance, draining }) => `${instance.id} ${instance.tag} ${draining}`).sort();
  };
  assert.deepEqual(show([pod("a"), pod("c")], [pod("c", true)]), ["a undefined false", "c canary true"]);
  assert.deepEqual(show([pod("a", true)], [pod("c")]), ["a undefined false", "c canary false"]);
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
    assert.deepEqual([...merged([entries]), ...ignored], [expected], text);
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
    assert.deepEqual(merged(slices), ["a 10.0.0.1:50051 up"]);
    assert.deepEqual(merged(slices, "IPv6"), ["a [fd00::1]:50051 up"]);
  }
});

test("a dual-stack pod keeps its address while the slices of the two families disagree", () => {
  const at = (address: string, conditions = {}) =>
    read([{ addresses: [address], targetRef: { name: "a" }, conditions }]);
  const v6 = at("fd00::1");
  assert.deepEqual(merged([v6, at("10.0.0.1", { ready: false })]), []);
  assert.deepEqual(merged([v6, at("10.0.0.1", { terminating: true })]), ["a 10.0.0.1:50051 up"]);
  assert.deepEqual(merged([v6]), ["a [fd00::1]:50051 up"]);
});

test("terminating pods that still serve take the calls if no pod is ready", () => {
  const pods = read([
    { addresses: ["10.0.0.1"], conditions: { ready: false, serving: true, terminating: true } },
    { addresses: ["10.0.0.2"], conditions: { ready: false, serving: false, terminating: true } },
    { addresses: ["10.0.0.3"], conditions: { ready: false, serving: false, terminating: false } },
  ]);
  assert.deepEqual(merged([pods]), ["10.0.0.1 10.0.0.1:50051 up", "10.0.0.2 10.0.0.2:50051 draining"]);
  assert.deepEqual([...mergeSlices([pods], "IPv4")[1]], ["10.0.0.1", "10.0.0.2", "10.0.0.3"]);
});

test("two ports of one host are two instances, unless they are one pod", () => {
  const at = (port: number, targetRef = {}) => read([{ addresses: ["10.0.0.1"], targetRef }], "quotes", [{ port }]);
  assert.deepEqual(merged([at(2), at(1), at(2)]), ["10.0.0.1 10.0.0.1:1 up", "10.0.0.1:2 10.0.0.1:2 up"]);
  assert.deepEqual(merged([at(2, { name: "a" }), at(1, { name: "a" })]), ["a 10.0.0.1:1 up"]);
});

function merged(slices: readonly SliceEndpoint[][], ipFamily: "IPv4" | "IPv6" = "IPv4"): string[] {
  return mergeSlices(slices, ipFamily)[0].map(show);
}

function read(
  endpoints: Endpoints,
  text = "quotes",
  ports: EndpointSlice["ports"] = [{ name: "rpc", port: 50_051 }],
  ignored: string[] = [],
): SliceEndpoint[] {
  const slice: EndpointSlice = { metadata: { name: "quotes-x", resourceVersion: "1" }, endpoints, ports };
  return readSlice(slice, "example.Quotes", parseKubernetesService(text), (_, error) =>
    ignored.push((error as Error).message),
  );
}

function show({ instance: { id, host, port }, draining }: RemoteEntry): string {
  return `${id} ${formatAddress(host, port)} ${draining ? "draining" : "up"}`;
}
