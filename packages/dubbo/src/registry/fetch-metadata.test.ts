import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { inspect } from "node:util";
import { any, string } from "@pipit/codec";
import { type RpcError, service, unary } from "@pipit/core";
import { dubbo } from "@pipit/dubbo";
import { createServer } from "@pipit/server";
import { readInstance } from "./application-instance.ts";
import { fetchMetadata } from "./fetch-metadata.ts";

// packages/dubbo/peers/two-protocols.test.ts has such providers in Java.

const MetadataService = service("org.apache.dubbo.metadata.MetadataService", { getMetadataInfo: unary(string, any) });
const host = "127.0.0.1";

/** Starts a provider with two protocols that announces its Triple port, and has `MetadataService` on `served`. */
async function startProvider(t: TestContext, served: readonly string[], version = "2.0.0") {
  const listen = async (scheme: string) => {
    const server = createServer();
    if (served.includes(scheme)) server.handle(MetadataService, { getMetadataInfo: () => scheme });
    t.after(() => server.close({ graceMs: 0 }));
    const transport = dubbo({ protocol: scheme === "tri" ? "triple" : "dubbo", version: "1.0.0", group: "*" });
    return { protocol: scheme, port: (await server.listen({ host, transport })).port };
  };
  const [classic, triple] = [await listen("dubbo"), await listen("tri")];
  const metadata = {
    "dubbo.endpoints": JSON.stringify([classic, triple]),
    "dubbo.metadata-service.url-params": JSON.stringify({ version, protocol: "tri", port: String(triple.port) }),
    "dubbo.metadata.revision": "r1",
  };
  return readInstance("shop", { host, port: classic.port, metadata });
}

test("the announced port is asked for metadata first", async (t) => {
  assert.equal(await fetchMetadata(await startProvider(t, ["dubbo", "tri"])), "tri");
});

test("the dubbo:// port is asked if the announced port has only version 2 of the metadata service", async (t) => {
  assert.equal(await fetchMetadata(await startProvider(t, ["dubbo"])), "dubbo");
});

test("a provider that announces version 1 is asked only there", async (t) => {
  await assert.rejects(fetchMetadata(await startProvider(t, ["dubbo"], "1.0.0")), { code: "unimplemented" });
});

test("a failed metadata call is named with each cause, and without advice on version and group", async (t) => {
  await assert.rejects(fetchMetadata(await startProvider(t, [])), (error: RpcError) => {
    assert.match(error.message, /^The MetadataService call for the metadata of shop, revision r1 failed: /);
    assert.match(error.message, /tri:\/\/127\.0\.0\.1:\d+: No method .+; dubbo:\/\/127\.0\.0\.1:\d+: No /);
    assert.doesNotMatch(inspect(error), /version and group/);
    return true;
  });
});
