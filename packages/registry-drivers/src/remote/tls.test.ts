import assert from "node:assert/strict";
import { test } from "node:test";
import { etcdRegistry } from "../etcd/index.ts";

test("a registry rejects the verifyServer of a transport's TLS options, instead of ignoring it", () => {
  const tls = { serverName: "etcd", verifyServer: () => false };
  assert.throws(() => etcdRegistry({ endpoints: ["https://127.0.0.1:1"], tls }), /tls.verifyServer: not supported/);
});
