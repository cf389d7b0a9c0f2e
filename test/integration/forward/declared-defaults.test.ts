// A field with a `[default = …]` that a caller omits stays absent for a gRPC backend, whichever protocol the caller uses.
import assert from "node:assert/strict";
import { test } from "node:test";
import { type Codec, createClient, createServer, forward, service, type Transport, unary } from "pipit";
import { compileToSource, precompiled, readerOf } from "pipit/codec";
import { grpc, loadProto } from "pipit/grpc";
import { http } from "pipit/http";
import { webSocket } from "pipit/http/client";
import { parseProto, protobuf } from "pipit/protobuf";

function storeOf(defaults: boolean, moreFields = "") {
  const proto = parseProto(`syntax = "proto2";
    enum Mode { OFF = 0; SLOW = 1; FAST = 2; }
    message Tree {
      repeated Tree children = 1; optional bool a = 2; optional bool b = 3; optional bool c = 4;
      optional Mode mode = 5 [default = FAST]; optional bool enabled = 6 [default = true]; ${moreFields}
    }
    service Store { rpc Put (Tree) returns (Tree); }`);
  return loadProto(proto, { defaults })["Store"] ?? assert.fail();
}

const [Store, Absent] = [storeOf(true), storeOf(false)];
const treeOf = (store: typeof Store) => store.methods["put"]?.request as Codec<unknown>;
const leaves = [{ enabled: true }, { enabled: false, c: true }, { mode: "fast" }, {}];
const tree = { children: leaves.map((leaf) => ({ children: [], ...leaf })) };
const transports: Readonly<Record<string, readonly [server?: Transport, client?: Transport]>> = {
  "the native protocol": [],
  "a WebSocket": [http({ webSocket: true }), webSocket()],
};

for (const [name, [served, called]] of Object.entries(transports)) {
  test(`a gateway passes an absent field on as absent from ${name}, also for another version of the contract`, async () => {
    const received: unknown[] = [];
    await using backend = createServer().handle(Absent, { put: (request: unknown) => (received.push(request), {}) });
    const behind = await backend.listen({ host: "127.0.0.1", transport: grpc() });
    await using toBackend = createClient({ target: `127.0.0.1:${behind.port}`, transport: grpc() });
    await using gateway = createServer().handle(Store, forward(toBackend, Store));
    const { port } = await gateway.listen({ host: "127.0.0.1", transport: served });
    await using client = createClient({ target: `${called ? "ws://" : ""}127.0.0.1:${port}`, transport: called });
    for (const contract of [Absent, storeOf(false, "optional string note = 7;")])
      await client.service(contract)["put"]?.(tree);
    assert.deepEqual(received, [tree, tree]);
  });
}

test("a handwritten service with a message of a .proto also records the defaults of plain JSON", async () => {
  const Tree = treeOf(Store);
  const Trees = service("t.Trees", { put: unary(Tree, Tree) });
  const received: unknown[] = [];
  await using server = createServer().handle(Trees, { put: (request) => (received.push(request), {}) });
  const { port } = await server.listen({ host: "127.0.0.1", transport: http() });
  const headers = { "content-type": "application/json" };
  await (
    await fetch(`http://127.0.0.1:${port}/t.Trees/put`, { method: "POST", headers, body: JSON.stringify(tree) })
  ).text();
  assert.partialDeepStrictEqual(received, [{ mode: "fast", enabled: true }]);
  assert.deepEqual(protobuf(Tree).encode(received[0]), protobuf(Tree).encode(tree));
});

test("the native decoders fill in a default, and Protobuf omits it again", async () => {
  const [Tree, Newer] = [treeOf(Store), treeOf(storeOf(false, "optional string note = 7;"))];
  const module = await import(`data:text/javascript,${encodeURIComponent(compileToSource(Tree))}`);
  const bytes = Tree.encode(tree);
  for (const decoded of [
    Tree.decode(bytes),
    precompiled(Tree, module).decode(bytes),
    readerOf(Tree, Newer.schema).decode(Newer.encode(tree)),
  ]) {
    assert.partialDeepStrictEqual(decoded, { mode: "fast", enabled: true });
    assert.deepEqual(protobuf(Tree).encode(decoded), protobuf(Tree).encode(tree));
  }
});
