// What `pipit generate` writes for etcd's files works with a real etcd, without edits.
import assert from "node:assert/strict";
import { join } from "node:path";
import { after, test } from "node:test";
import { createClient } from "pipit";
import { grpc } from "pipit/grpc";
import { startEtcd } from "../../../registry-drivers/peers/servers/etcd-server.ts";
import { generated } from "../../test/idl/generated.ts";
import { modulesFolder } from "../modules-folder.ts";

const file = join(process.env["ETCD_PROTOS"] as string, "rpc.proto");
const { KV, Lease, Watch } = await generated<"KV" | "Lease" | "Watch">(join(modulesFolder(), "etcd.ts"), file);
const etcd = await startEtcd();
const client = createClient({ target: `127.0.0.1:${etcd.port}`, transport: grpc(), defaults: { timeoutMs: 60_000 } });
after(async () => {
  await client.close({ graceMs: 0 });
  await etcd.process.close();
});

const call = (contract: typeof KV, method: string, request: unknown) => client.service(contract)[method]?.(request);
const bytes = (text: string): Uint8Array => new TextEncoder().encode(text);

test("put and range need only the fields that matter, and 64-bit ids are exact", async () => {
  const { header } = await call(KV, "put", { key: bytes("a"), value: bytes("1") });
  const gateway = await etcd.call<{ header: { cluster_id: string } }>("/v3/kv/range", { key: "AA==" });
  assert.equal(header.clusterId, BigInt(gateway.header.cluster_id));
  const { kvs, count } = await call(KV, "range", { key: bytes("a"), limit: 1 });
  assert.deepEqual([count, kvs[0].value, kvs[0].modRevision], [1n, bytes("1"), header.revision]);
});

test("a transaction compares and puts", async () => {
  const key = bytes("lock");
  const request = {
    compare: [{ key, target: "create", targetUnion: { type: "createRevision", value: 0 } }],
    success: [{ request: { type: "requestPut", value: { key, value: bytes("mine") } } }],
    failure: [{ request: { type: "requestRange", value: { key } } }],
  };
  assert.equal((await call(KV, "txn", request)).succeeded, true);
  const { succeeded, responses } = await call(KV, "txn", request);
  assert.deepEqual([succeeded, responses[0].response.value.kvs[0].value], [false, bytes("mine")]);
});

test("a lease is kept alive, and a watch sees its key come and go", async () => {
  const [key, id] = [bytes("leased"), 2n ** 63n - 1n];
  const { header } = await call(Lease, "leaseGrant", { id, ttl: 600 });
  await call(KV, "put", { key, lease: id });
  const renewed = await call(Lease, "leaseKeepAlive", [{ id }]).next();
  assert.deepEqual([renewed.value.id, renewed.value.ttl], [id, 600n]);
  await call(Lease, "leaseRevoke", { id });
  const requestUnion = { type: "createRequest", value: { key, startRevision: header.revision } };
  const seen: unknown[] = [];
  for await (const { events } of call(Watch, "watch", [{ requestUnion }])) {
    for (const { type, kv } of events) seen.push([type, kv.lease]);
    if (seen.length >= 2) break;
  }
  assert.deepEqual(seen, [
    ["put", id],
    ["delete", 0n],
  ]);
});
