// Runs in its own process: it replaces the global `Blob`.
// test/e2e/platforms/react-native.test.ts tests uploads with React Native's own classes.
import assert from "node:assert/strict";
import { test } from "node:test";
import { any } from "@pipit/codec";
import { service, unary } from "@pipit/core";
import { createFetchClient } from "../src/client.ts";

/** Like React Native's `Blob`, this class has no `Symbol.toStringTag`, and takes no bytes. */
class UntaggedBlob {
  readonly size = 2;
  readonly parts: readonly unknown[];

  constructor(parts: readonly unknown[]) {
    assert.ok(!parts.some((part) => ArrayBuffer.isView(part)));
    this.parts = parts;
  }
}

test("React Native's Blob is sent as a file, not as an object", async () => {
  const response = Response.json(null);
  Object.assign(globalThis, { Blob: UntaggedBlob });
  let body: unknown;
  const api = createFetchClient(service("test.Album", { upload: unary(any, any) }), {
    url: "http://127.0.0.1",
    async fetch(_url, init) {
      body = init?.body;
      return response;
    },
  });
  const photo = new UntaggedBlob(["hi"]);
  await api.upload({ photos: [photo] });
  assert.ok(body instanceof UntaggedBlob);
  assert.deepEqual(body.parts, ['[{"size":2}]', "\n", '\x1e{"photos":[{"$file":0}]}', "\n", photo]);
});
