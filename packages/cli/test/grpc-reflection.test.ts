import assert from "node:assert/strict";
import { test } from "node:test";
import type { PipitClient } from "@pipit/client";
import { protoOfServer } from "../src/remote/grpc-reflection.ts";

test("a request for gRPC reflection has a timeout of 10 s, or a longer --timeout-ms", async () => {
  const timeouts: unknown[] = [];
  function serverReflectionInfo(_requests: unknown, options: { readonly timeoutMs?: number }): never[] {
    timeouts.push(options.timeoutMs);
    return [];
  }
  const client = { service: () => ({ serverReflectionInfo }) } as unknown as PipitClient;
  for (const options of [{}, { timeoutMs: 300 }, { timeoutMs: 60_000 }]) {
    await assert.rejects(protoOfServer(client, [], options), /without a response/);
  }
  assert.deepEqual(timeouts, [10_000, 10_000, 60_000]);
});
