/* Handlers that were written for grpc-js put an encoded `google.rpc.Status` in their trailers. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { string, struct } from "@pipit/codec";
import { type ErrorDetail, RpcError, service, unary } from "@pipit/core";
import { encodeStatusDetails } from "@pipit/grpc/internal";
import { createServer } from "@pipit/server";
import { httpHandler } from "../../src/index.ts";

const Text = struct({ text: string });
const Shop = service("Shop", { buy: unary(Text, Text) });
/** google.rpc.Status { code: 10, message: "No", details: [{ type_url: "t/a.B", value: [8, 1] }] } */
const status = Buffer.from("080a12024e6f1a0b0a05742f612e4212020801", "hex");

/** The response of a handler that sets `given` as its status, and throws an error with `details`. */
async function respond(type: string, given: Uint8Array | string, details?: ErrorDetail[]): Promise<Response> {
  await using server = createServer({ strict: { except: ["authentication"] } }).handle(Shop, {
    buy(_, { trailers }) {
      trailers.set("grpc-status-details-bin", given);
      throw new RpcError("aborted", "No", { details });
    },
  });
  const json = '{"text":""}';
  const body = type === "application/json" ? json : `\0\0\0\0${String.fromCharCode(json.length)}${json}`;
  const init = { method: "POST", headers: { "content-type": type }, body };
  const response = await httpHandler(server).fetch(new Request("http://localhost/Shop/buy", init));
  return new Response(await response.arrayBuffer(), response);
}

async function connectError(given: Uint8Array | string, details?: ErrorDetail[]): Promise<unknown> {
  return (await respond("application/json", given, details)).json();
}

test("gRPC-Web sends the details of a status that the handler has encoded", async () => {
  const response = await respond("application/grpc-web+json", status);
  const inBody = /grpc-status-details-bin: (\S+)/.exec(await response.text())?.[1];
  assert.deepEqual(Buffer.from(response.headers.get("grpc-status-details-bin") ?? inBody ?? "", "base64"), status);
});

test("Connect sends the details of a status that the handler has encoded", async () => {
  const expected = { code: "aborted", message: "No", details: [{ type: "a.B", typeUrl: "t/a.B", value: "CAE" }] };
  assert.deepEqual(await connectError(status), expected);
  const codeLast = Buffer.concat([status.subarray(2), status.subarray(0, 2)]);
  assert.deepEqual(await connectError(codeLast), expected);
});

test("a stack trace in the handler's status does not reach a browser", async () => {
  const types = ["t/google.rpc.DebugInfo", "t/google.rpc.Status", "t/a.B"];
  const details = types.map((typeUrl) => ({ typeUrl, value: Uint8Array.of(8, 1) }));
  assert.deepEqual(await connectError(encodeStatusDetails("aborted", "No", details)), await connectError(status));
});

test("an error's own details replace those of the handler's status, as over gRPC", async () => {
  assert.deepEqual(await connectError(status, [{ typeUrl: "t/a.C", value: Uint8Array.of(8, 2) }]), {
    code: "aborted",
    message: "No",
    details: [{ type: "a.C", typeUrl: "t/a.C", value: "CAI" }],
  });
});

test("an error arrives although the handler's status is malformed", async () => {
  for (const given of ["text", status.subarray(0, -1), new Uint8Array(20).fill(255), new Uint8Array(0)])
    assert.deepEqual(await connectError(given), { code: "aborted", message: "No" });
});
