// The errors that Pipit builds pass nginx at its default buffer sizes.
import assert from "node:assert/strict";
import { once } from "node:events";
import { connect as connectHttp2, type IncomingHttpHeaders } from "node:http2";
import { test, type TestContext } from "node:test";
import { RpcError } from "pipit";
import { ReverseProxy } from "../../../../packages/grpc/peers/proxies/proxies.ts";
import { connect, serveForms, testLargeErrors } from "../../../../packages/conformance/test/support/large-errors.ts";

/** Replaces the manual's configuration, so that every setting has its default. */
const defaults = `events {}
http { server { listen 0.0.0.0:8080; http2 on; location / { grpc_pass grpc://10.0.0.1:50051; } } }`;

async function startNginx(t: TestContext, port: number): Promise<number> {
  const proxy = await ReverseProxy.start("nginx", [port], () => defaults);
  t.after(() => proxy[Symbol.asyncDispose]());
  return proxy.ports.plain;
}

testLargeErrors(startNginx);

test("nginx answers 502 if a handler's own details exceed its buffer", async (t) => {
  const error = new RpcError("aborted", "", { details: [{ typeUrl: "a/b", value: new Uint8Array(3100) }] });
  const save = connect(t, "gRPC", await startNginx(t, await serveForms(t, "gRPC", error)));
  assert.match((await save([], "")).message, /HTTP status 502/);
});

for (const protocol of ["gRPC", "Triple"] as const) {
  test(`errors about a request's long headers pass the proxy [${protocol}]`, async (t) => {
    const port = await startNginx(t, await serveForms(t, protocol));
    await connect(t, protocol, port)([], ""); // waits until nginx listens
    const long = "%E9%94%99".repeat(600);
    for (const header of [
      { ":path": `/large.Forms/${long}` },
      { ":path": `/${long}/save` },
      { "content-type": `application/grpc+${long}` },
      { "grpc-encoding": long },
      { "grpc-timeout": long },
      { "tri-service-group": long },
    ]) {
      const session = connectHttp2(`http://127.0.0.1:${port}`);
      try {
        const request = {
          ":method": "POST",
          ":path": "/large.Forms/save",
          "content-type": "application/grpc",
          te: "trailers",
          ...header,
        };
        const [response] = (await once(session.request(request).end(Uint8Array.of(1, 0, 0, 0, 1, 0)), "response")) as [
          IncomingHttpHeaders,
        ];
        assert.ok(Number(response["grpc-status"]) > 0, `${Object.keys(header).join()}: ${JSON.stringify(response)}`);
      } finally {
        session.destroy();
      }
    }
  });
}
