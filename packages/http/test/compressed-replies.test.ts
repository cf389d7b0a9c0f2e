import assert from "node:assert/strict";
import { test } from "node:test";
import zlib from "node:zlib";
import { createClient } from "@pipit/client";
import { string, u32 } from "@pipit/codec";
import { service, unary } from "@pipit/core";
import { http } from "@pipit/http";
import { createServer } from "@pipit/server";

const Texts = service("test.Texts", { get: unary(u32, string, { compress: true }) });

test("a short reply is first decompressed with a low limit, which bounds how many share the thread pool", async (t) => {
  const gunzip = t.mock.method(zlib, "gunzip");
  await using server = createServer().handle(Texts, { get: (length) => "a".repeat(length) });
  const { port } = await server.listen({ transport: http() });
  const limits = { maxMessageBytes: 200_000 };
  await using client = createClient({ target: `127.0.0.1:${port}`, transport: http(), limits });
  const texts = client.service(Texts);
  for (const length of [2000, 100_000]) assert.equal((await texts.get(length)).length, length);
  assert.deepEqual(
    gunzip.mock.calls.map(({ arguments: [, options] }) => options),
    [65_536, 100_002].map((maxOutputLength) => ({ maxOutputLength })),
  );
  await assert.rejects(texts.get(300_000), { code: "resource_exhausted" });
});
