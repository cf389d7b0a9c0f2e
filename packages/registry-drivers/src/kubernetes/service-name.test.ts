import assert from "node:assert/strict";
import { test } from "node:test";
import { parseKubernetesService } from "./service-name.ts";

test("a Service may be written short, with namespace and port, or as its DNS name", () => {
  for (const [text, name, namespace, port] of [
    ["quotes", "quotes", undefined, undefined],
    ["quotes:rpc", "quotes", undefined, "rpc"],
    ["quotes:50051", "quotes", undefined, 50_051],
    ["quotes.shop", "quotes", "shop", undefined],
    ["quotes.shop.svc:rpc", "quotes", "shop", "rpc"],
    ["quotes.shop.svc.cluster.local:50051", "quotes", "shop", 50_051],
  ] as const) {
    assert.deepEqual(parseKubernetesService(text), { name, namespace, port }, text);
  }
});

test("anything else is refused, so that no text gets into the path of a request", () => {
  for (const text of [
    "",
    "example.Quotes",
    "quotes/../../secrets",
    "quotes?x=1",
    "a.b.c",
    "-quotes",
    "quotes:",
    "quotes:r/c",
  ]) {
    assert.throws(() => parseKubernetesService(text), /Cannot look up .* in Kubernetes: expected a Service/, text);
  }
});
