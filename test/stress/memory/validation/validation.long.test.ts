// What a server with default options accepts. test/peers/validators/extended/large-requests.test.ts has what it refuses.
import assert from "node:assert/strict";
import { after, type TestContext, test } from "node:test";
import { createClient, tcp } from "pipit";
import { http } from "pipit/http";
import { bundled } from "../../../../packages/conformance/test/support/bundle.ts";
import { type Memory, memories, startMeasured } from "../measured-server.ts";
import { idsOf, imports, workloads } from "./contracts.ts";

const program = await bundled(new URL("./server.ts", import.meta.url));
after(() => program[Symbol.asyncDispose]());

async function connect(t: TestContext, protocol: "native" | "http", memory: Memory) {
  const server = await startMeasured(t, program.path, [protocol], memory);
  const client = createClient({
    target: `127.0.0.1:${server.port}`,
    transport: protocol === "http" ? http() : tcp(),
    retries: false,
    defaults: { timeoutMs: 600_000 },
    limits: { keepaliveTimeoutMs: 600_000 },
  });
  t.after(() => client.close({ graceMs: 0 }));
  return { server, client };
}

for (const protocol of ["native", "http"] as const) {
  test(`${protocol}: a heap of 512 MB admits a large insert, a hundred embeddings and a long time series`, async (t) => {
    const { client } = await connect(t, protocol, memories["a heap of 512 MB"]);
    for (const name of Object.keys(workloads) as (keyof typeof workloads)[]) {
      const request = workloads[name]();
      for (const contract of imports)
        assert.equal(await client.service(contract)[name](request), request.items.length, `${contract.name}/${name}`);
    }
  });
}

for (const kind of ["calls", "streams"]) {
  test(`the asynchronous validations of concurrent ${kind} take turns, and none fails`, async (t) => {
    const { server, client } = await connect(t, "native", memories["a heap of 128 MB"]);
    const { maxRequestValues } = await server.report();
    const { send, upload } = client.service(idsOf(() => true));
    const ids = new Array<number>(Math.floor(maxRequestValues / 5)).fill(0);
    const calls = Array.from({ length: 6 }, () => (kind === "calls" ? send(ids) : upload([ids])));
    const mostRunning = Math.max(...(await Promise.all(calls)));
    assert.ok(mostRunning <= maxRequestValues / 2, `${mostRunning} checks ran at once`);
  });
}
