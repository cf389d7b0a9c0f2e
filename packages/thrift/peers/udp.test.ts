// One-way calls over UDP, with Jaeger's client for Node and with Apache Thrift's Python.
import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { EventEmitter, on, once } from "node:events";
import { createRequire } from "node:module";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { test } from "node:test";
import { fileURLToPath } from "node:url";
import { createClient } from "@pipit/client";
import { createServer } from "@pipit/server";
import { loadThrift, thriftUdp } from "@pipit/thrift";
import { idl, Peer } from "./everything.ts";

// Jaeger's client has no types.
// oxlint-disable-next-line typescript/no-explicit-any
type Untyped = any;

const python = (...args: string[]) =>
  spawn(process.env["PYTHON"] as string, [fileURLToPath(new URL("datagrams.py", import.meta.url)), ...args], {
    stdio: ["ignore", "pipe", "inherit"],
  });

test("jaeger-client reports spans to a Pipit server, in datagrams of up to 65,000 bytes", async (t) => {
  const folder = process.env["JAEGER_CLIENT"] as string;
  const [Agent] = Object.values(loadThrift(join(folder, "dist/src/jaeger-idl/thrift/agent.thrift")));
  const events = new EventEmitter();
  const batches = on(events, "batch");
  const server = createServer().handle(Agent as Untyped, {
    emitBatch: (batch: Untyped) => void events.emit("batch", batch),
  });
  t.after(() => server.close());
  const { port } = await server.listen({ transport: thriftUdp() });

  const jaeger: Untyped = createRequire(import.meta.url)(folder);
  const reporter = { agentHost: "127.0.0.1", agentPort: port };
  const tracer = jaeger.initTracer({ serviceName: "shop", sampler: { type: "const", param: 1 }, reporter }, {});
  const parent = tracer.startSpan("checkout", { tags: { price: 9.5, paid: true } });
  for (let i = 0; i < 100; i++) {
    tracer.startSpan(`item ${i}`, { childOf: parent, tags: { note: "n".repeat(900) } }).finish();
  }
  // Jaeger's client loses the span that overflows a datagram if it is closed before that datagram is sent.
  const first: Untyped = (await batches.next()).value?.[0];
  assert.equal(first.process.serviceName, "shop");
  assert.ok(first.spans.length > 55, `${first.spans.length} spans fill the first datagram`);
  parent.log({ event: "done" }).finish();
  await new Promise((resolve) => tracer.close(resolve));

  const second: Untyped = (await batches.next()).value?.[0];
  const spans: Untyped[] = [...first.spans, ...second.spans];
  const last = spans.pop();
  assert.equal(last.operationName, "checkout");
  assert.equal(BigInt.asUintN(64, last.spanId), BigInt(`0x${parent.context().toSpanId()}`));
  assert.equal(last.tags.find(({ key }: Untyped) => key === "price").vDouble, 9.5);
  assert.equal(last.tags.find(({ key }: Untyped) => key === "paid").vBool, true);
  assert.equal(last.logs[0].fields[0].vStr, "done");
  assert.deepEqual(
    new Map(spans.map((span) => [span.operationName, span.parentSpanId])),
    new Map(Array.from({ length: 100 }, (_, i) => [`item ${i}`, last.spanId])),
  );
});

test("Python reads a Pipit client's datagrams, compact and binary", async () => {
  const lines = createInterface(python("receive").stdout)[Symbol.asyncIterator]();
  const target = `127.0.0.1:${(await lines.next()).value}`;
  for (const [protocol, name] of [
    ["compact", "TCompactProtocol"],
    ["binary", "TBinaryProtocol"],
  ] as const) {
    const client = createClient({ target, transport: thriftUdp({ idl, protocol }) });
    await client.service(Peer).note({ text: protocol.padEnd(64_900, ".") });
    await client.close();
    assert.deepEqual(JSON.parse(String((await lines.next()).value)), [name, protocol, 64_900]);
  }
});

test("a Pipit server reads Python's datagrams, compact and binary", async (t) => {
  const events = new EventEmitter();
  const notes = on(events, "note");
  const server = createServer().handle(Peer, { note: ({ text }: Untyped) => void events.emit("note", text) } as never);
  t.after(() => server.close());
  const { port } = await server.listen({ transport: thriftUdp({ idl }) });
  assert.deepEqual(await once(python("send", String(port)), "exit"), [0, null]);
  for (const name of ["TCompactProtocol", "TBinaryProtocol"]) {
    assert.ok((await notes.next()).value?.[0] === name.padEnd(64_900, "."), name);
  }
});
