import assert from "node:assert/strict";
import { test } from "node:test";
import { fileURLToPath } from "node:url";
import { build } from "esbuild";
import { createClient } from "@pipit/client";
import { string, struct } from "@pipit/codec";
import { service, unary } from "@pipit/core";
import { grpc, grpcClient } from "@pipit/grpc";
import { parseProto } from "@pipit/protobuf";
import { createServer } from "@pipit/server";

/** The source files that contribute code to a Node bundle of `createClient` and a transport factory. */
async function bundledFiles(factory: string, ...conditions: string[]): Promise<string[]> {
  const contents = `export { createClient } from "@pipit/client"; export { ${factory} } from "@pipit/grpc";`;
  const { metafile } = await build({
    stdin: { contents, resolveDir: fileURLToPath(new URL(".", import.meta.url)) },
    absWorkingDir: fileURLToPath(new URL("../..", import.meta.url)),
    bundle: true,
    platform: "node",
    format: "esm",
    conditions: ["pipit-source", ...conditions],
    write: false,
    metafile: true,
  });
  const inputs = Object.values(metafile.outputs).flatMap((output) => Object.entries(output.inputs));
  return inputs.filter(([, { bytesInOutput }]) => bytesInOutput > 0).map(([path]) => path);
}

const grpcServer = /^grpc\/src\/(server\/|http2\/server-|services\/(?!health))/;

test("a bundle with grpcClient omits the gRPC server, which a bundle with grpc contains", async () => {
  assert.ok((await bundledFiles("grpc")).some((path) => grpcServer.test(path)));
  assert.ok(!(await bundledFiles("grpcClient")).some((path) => grpcServer.test(path)));
});

test("under pipit-no-default-transport, the bundle has no native protocol and no server code", async () => {
  const files = await bundledFiles("grpcClient", "pipit-no-default-transport");
  assert.ok(files.includes("grpc/src/client/client-call.ts"));
  assert.deepEqual(
    files.filter(
      (path) => grpcServer.test(path) || /^(protocol|server)\/|^connection\/.*(server-|\/port\.)/.test(path),
    ),
    [],
  );
});

test("grpcClient calls a gRPC server, and cannot listen", async (t) => {
  const Text = struct({ text: string });
  const Echo = service("Echo", { say: unary(Text, Text) });
  const proto = parseProto(
    `syntax = "proto3"; message T { string text = 1; } service Echo { rpc Say(T) returns (T); }`,
  );
  const server = createServer();
  server.handle(Echo, { say: (request) => request });
  t.after(() => server.close());
  const transport = grpcClient({ proto });
  await assert.rejects(server.listen({ host: "127.0.0.1", transport }), /client-only/);
  await assert.rejects(server.listen({ host: "127.0.0.1", transport: [grpc({ proto }), transport] }), /client-only/);
  const { port } = await server.listen({ host: "127.0.0.1", transport: grpc({ proto }) });
  const client = createClient({ target: `127.0.0.1:${port}`, transport });
  t.after(() => client.close());
  assert.deepEqual(await client.service(Echo).say({ text: "hello" }), { text: "hello" });
});
