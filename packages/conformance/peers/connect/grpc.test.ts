// The gRPC cases of Connect's conformance suite, with and without TLS, client certificates and gzip. None may fail.
import assert from "node:assert/strict";
import { test } from "node:test";
import { runSuite } from "./runner.ts";

const grpc = {
  features: new URL("grpc.yaml", import.meta.url),
  transport: new URL("programs/grpc-transport.ts", import.meta.url),
};

test("a server passes all 570 gRPC cases of Connect's conformance suite", async (t) => {
  assert.equal(await runSuite(t, "server", grpc), 570);
});

test("a client passes all 646 gRPC cases of Connect's conformance suite", async (t) => {
  assert.equal(await runSuite(t, "client", grpc), 646);
});
