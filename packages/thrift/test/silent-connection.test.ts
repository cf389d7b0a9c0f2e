// Thrift has no pings, so the client must tell a dead connection from a slow server by its calls alone.
import assert from "node:assert/strict";
import { test } from "node:test";
import { createClient } from "@pipit/client";
import { i32, string, struct } from "@pipit/codec";
import { type CallOptions, type RpcError, service, unary } from "@pipit/core";
import { createServer } from "@pipit/server";
import { seededRandom, simulatedNetwork, virtualClock } from "@pipit/simulation";
import { parseThrift } from "../src/index.ts";
import { createThriftTransport } from "../src/transport/create-thrift-transport.ts";
import { IdlFormats } from "../src/transport/idl-formats.ts";

const formats = new IdlFormats([parseThrift("service Jobs { string run(1: i32 ms) }")], false);
const Jobs = service("Jobs", { run: unary(struct({ ms: i32 }), string) });
const hourMs = 3_600_000;

/** Connects a client. `start` and `run` make a call that takes `ms` at the server, and return its reply or error code. */
async function connect() {
  const clock = virtualClock();
  const network = simulatedNetwork({ clock, random: seededRandom(1), latencyMs: 1 });
  const server = createServer({ clock }).handle(Jobs, {
    run: ({ ms }) => new Promise<string>((resolve) => clock.after(ms, () => resolve("done"))),
  });
  await server.listen({ port: 1, transport: createThriftTransport(network.host("server"), formats) });
  const transport = createThriftTransport(network.host("client"), formats);
  const jobs = createClient({ target: "server:1", transport, clock }).service(Jobs);
  const start = (ms: number, options?: CallOptions): Promise<string> =>
    jobs.run({ ms }, { timeoutMs: 50, ...options }).catch((error: RpcError) => error.code);
  const run = (ms: number): Promise<string> => clock.runUntil(start(ms));
  assert.equal(await run(0), "done");
  return { clock, network, start, run };
}

test("a silent connection is replaced after three timeouts, each time without a backoff", async () => {
  const { network, run } = await connect();
  for (let round = 0; round < 5; round++) {
    network.links.at(-1)?.silence();
    for (let call = 0; call < 3; call++) assert.equal(await run(0), "deadline_exceeded");
    assert.equal(await run(0), "done");
  }
});

test("an open call finishes on a connection that was replaced because its server is slow", async () => {
  const { clock, network, start, run } = await connect();
  const slow = start(2000, { timeoutMs: 3000 });
  for (let call = 0; call < 3; call++) assert.equal(await run(hourMs), "deadline_exceeded");
  assert.equal(await run(0), "done");
  assert.equal(network.links.length, 2);
  assert.equal(await clock.runUntil(slow), "done");
});

test("a connection is kept while late replies arrive", async () => {
  const { network, run } = await connect();
  for (let call = 0; call < 20; call++) assert.equal(await run(120), "deadline_exceeded");
  assert.equal(network.links.length, 1);
});

test("a connection is kept if it answered another call while many timed out", async () => {
  const { clock, network, start, run } = await connect();
  await clock.runUntil(Promise.all([...Array.from({ length: 10 }, () => start(hourMs)), start(0)]));
  assert.equal(await run(0), "done");
  assert.equal(network.links.length, 1);
});

test("cancelled calls are no evidence of a dead connection", async () => {
  const { clock, network, start } = await connect();
  for (let call = 0; call < 10; call++) {
    const controller = new AbortController();
    clock.after(500, () => controller.abort());
    const options = { signal: controller.signal, timeoutMs: call % 2 === 0 ? 1000 : Infinity };
    assert.equal(await clock.runUntil(start(hourMs, options)), "cancelled");
  }
  assert.equal(network.links.length, 1);
});
