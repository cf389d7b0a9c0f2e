// Runs in a project that has `pipit`. Each pick is installed in a sibling folder, as source and as a bundle.
import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { test } from "node:test";
import { createServer, service, string, struct, unary } from "pipit";
import { grpc } from "pipit/grpc";

async function listen(t, server, transport) {
  const { port } = await server.listen({ host: "127.0.0.1", transport });
  t.after(() => server.close());
  return `127.0.0.1:${port}`;
}

for (const file of ["program.mjs", "bundle.mjs"]) {
  const load = (pick) => import(`../${pick}/${file}`);

  test(`the codec encodes and decodes (${file})`, async () => {
    assert.equal((await load("codec")).echo("hi"), "hi");
  });

  test(`the native client calls the native server (${file})`, async (t) => {
    const target = await listen(t, (await load("server")).server);
    assert.equal(await (await load("client")).echo("hi", target), "hi");
  });

  test(`the gRPC client calls a gRPC server (${file})`, async (t) => {
    const proto = "echo.proto";
    writeFileSync(proto, 'syntax = "proto3"; service Echo { rpc Say (T) returns (T); } message T { string text = 1; }');
    const Text = struct({ text: string });
    const server = createServer().handle(service("Echo", { say: unary(Text, Text) }), { say: (request) => request });
    const target = await listen(t, server, grpc({ proto }));
    assert.equal(await (await load("client-grpc")).echo("hi", target, proto), "hi");
  });
}
