// test/peers/proxies/extended/nginx-errors.test.ts runs `testLargeErrors` with nginx itself.
import assert from "node:assert/strict";
import { once } from "node:events";
import { type AddressInfo, createConnection, createServer } from "node:net";
import { pipeline } from "node:stream";
import { test } from "node:test";
import { issuesDetail } from "@pipit/core/internal";
import { issuesOf, RpcError } from "pipit";
import { connect, fieldNames, serveForms, serveGateway, testLargeErrors } from "../support/large-errors.ts";

// Each call has its own connection. As in nginx, all that the server sends up to the error must fit 4 KiB.
testLargeErrors(async (t, port) => {
  const relay = createServer((near) => {
    const far = createConnection(port, "127.0.0.1");
    far.on("data", () => far.bytesRead > 4096 && near.destroy());
    pipeline(near, far, near, () => undefined);
  });
  await once(relay.listen(0, "127.0.0.1"), "listening");
  t.after(() => void relay.close());
  return (relay.address() as AddressInfo).port;
});

test("a BadRequest that a handler has set is sent whole, also by a gateway", async (t) => {
  const details = [
    issuesDetail(
      fieldNames(200).map((field) => ({ path: [field], message: "Required" })),
      "connect",
    ),
  ];
  const error = new RpcError("invalid_argument", "Request is invalid", { details });
  const backend = connect(t, "gRPC", await serveForms(t, "gRPC", error));
  for (const save of [backend, connect(t, "gRPC", await serveGateway(t, "gRPC", backend))]) {
    assert.equal(issuesOf(await save([], "")).length, 200);
  }
});

test("later issues give way before the message does", async (t) => {
  const error = await connect(t, "gRPC", await serveForms(t, "gRPC"))(fieldNames(300), "必填");
  assert.equal(
    error.serverMessage,
    `Request ${fieldNames(8)
      .map((field) => `$.${field}: 必填`)
      .join("; ")}`,
  );
});

test("no issue is dropped if a handler's trailers alone exceed a proxy's buffer", async (t) => {
  const backend = connect(t, "gRPC", await serveForms(t, "gRPC"));
  const gateway = connect(t, "gRPC", await serveGateway(t, "gRPC", backend, 5000));
  assert.equal(issuesOf(await gateway(fieldNames(20), "Required")).length, 20);
});
