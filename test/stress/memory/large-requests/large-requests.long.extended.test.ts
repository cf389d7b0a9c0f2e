// A server with default options and a heap of 512 MB answers or refuses the largest request of each known shape, and then
// serves a small call. The diagnostics show its CPU time, which should stay below 5 s, and the ratio to a tenth of the size.
// Linear work has a ratio of 10, or somewhat more when the heap fills. Quadratic work has 100.
import assert from "node:assert/strict";
import { fork } from "node:child_process";
import { once } from "node:events";
import { after, test, type TestContext } from "node:test";
import { any, createClient, type RpcError } from "pipit";
import { bundled } from "../../../../packages/conformance/test/support/bundle.ts";
import { maxMessageBytes, type Protocol, protocols, storeOf, tableOf } from "./protocols.ts";
import { rawRequests } from "./raw-requests.ts";
import { type Schema, type Shape, shapes } from "./shapes.ts";

const program = await bundled(new URL("./server.ts", import.meta.url));
after(() => program[Symbol.asyncDispose]());

/** A little less than the limit, because the size of a request is extrapolated. */
const maxBytes = 0.97 * maxMessageBytes;

/** Sends a request whose size is proportional to `count`. Resolves with the server's refusal, if there is one. */
type Send = (count: number) => Promise<string | undefined>;

interface Server {
  readonly port: number;
  readonly cpuSeconds: () => Promise<number>;
}

async function startServer(t: TestContext, args: [shape: string, schema: Schema, protocol: string]): Promise<Server> {
  const child = fork(program.path, args, {
    execArgv: ["--max-old-space-size=512"],
    stdio: ["ignore", "ignore", "pipe", "ipc"],
  });
  t.after(() => child.kill("SIGKILL"));
  let output = "";
  child.stderr?.on("data", (text) => (output += text));
  const ended = once(child, "close").then(() => assert.fail(`The server ended: ${output.slice(0, 1000)}`));
  const next = async (): Promise<number> => (await Promise.race([ended, once(child, "message")]))[0];
  return { port: await next(), cpuSeconds: () => (child.send("cpu", () => {}), next()) };
}

interface Cost {
  readonly seconds: number;
  readonly refusal: string | undefined;
}

/** Sends a request of each size in turn, and prints the server's CPU time. The ratio is that of the last two. */
async function measure(t: TestContext, server: Server, send: Send, counts: readonly number[]): Promise<Cost[]> {
  const costs: Cost[] = [];
  for (const count of counts) {
    const before = await server.cpuSeconds();
    const sent = send(Math.floor(count));
    // If the server has ended, that is the better error.
    await sent.catch(() => {});
    costs.push({ seconds: (await server.cpuSeconds()) - before, refusal: await sent });
  }
  const [full, tenth] = costs.slice(-2) as [Cost, Cost];
  const times = costs.map(({ seconds, refusal }) => `${seconds.toFixed(2)}${refusal ? " (refused)" : ""}`);
  t.diagnostic(`${t.name}: CPU seconds ${times.join(", ")}; ratio ${(full.seconds / tenth.seconds).toFixed(1)}`);
  return costs;
}

/** Returns the count at which a request has about {@link maxBytes}. */
function largestCount(sizeOf: (count: number) => number): number {
  let count = 4;
  while (sizeOf(count) < maxBytes / 50) count *= 2;
  const estimate = Math.floor((count * maxBytes) / sizeOf(count));
  return Math.floor((estimate * maxBytes) / sizeOf(estimate));
}

function canCarry(name: string, { idl }: Protocol, shape: Shape, schema: Schema): boolean {
  if (schema === "precompiled" || schema === "another version") return name === "native";
  return (idl === undefined || shape[idl] !== undefined) && shape.protocols?.test(name) !== false;
}

async function checkShape(t: TestContext, shapeName: string, schema: Schema, protocolName: string): Promise<void> {
  const shape = shapes[shapeName] as Shape;
  const protocol = protocols[protocolName] as Protocol;
  const row = shape.sent ?? shape;
  const isTyped = protocol.idl !== undefined || (schema !== "Zod" && schema !== "no schema");
  const request = isTyped ? tableOf(row.codec) : any;
  const server = await startServer(t, [shapeName, schema, protocolName]);
  const call = async (rows: unknown[]): Promise<string | undefined> => {
    const target = `127.0.0.1:${server.port}`;
    // The server cannot answer a ping while it decodes.
    await using client = createClient({ target, transport: protocol.transport(row), limits: { keepaliveMs: 600_000 } });
    try {
      const store = client.service(storeOf(isTyped ? request : undefined));
      assert.deepEqual(await store.save({ rows }, { timeoutMs: 600_000 }), { count: rows.length });
      return undefined;
    } catch (error) {
      const { code, message } = error as RpcError;
      if ((code !== "resource_exhausted" && code !== "invalid_argument") || /maxMessageBytes/.test(message))
        throw error;
      return message;
    }
  };
  const sizeOf = protocol.sizer(request, row);
  const maxCount = largestCount((count) => sizeOf({ rows: shape.rows(count) }));
  // The first long message is interpreted, and later ones run generated code.
  const largest = protocol.compiles && isTyped ? [maxCount, maxCount] : [maxCount];
  const costs = await measure(t, server, (count) => call(shape.rows(count)), [...largest, maxCount / 10]);
  if (shape.isInvalid || shape.isTooCostly) for (const { refusal } of costs.slice(0, -1)) assert.ok(refusal);
  assert.equal(await call(shape.isInvalid ? [] : shape.rows(3)), undefined);
}

for (const [shapeName, shape] of Object.entries(shapes))
  for (const schema of shape.schemas)
    for (const [name, protocol] of Object.entries(protocols))
      if (canCarry(name, protocol, shape, schema))
        test(`${shapeName}, ${schema}, ${name}`, (t) => checkShape(t, shapeName, schema, name));

for (const [name, { server: args, body, send }] of Object.entries(rawRequests)) {
  test(name, async (t) => {
    const server = await startServer(t, args);
    const call: Send = (count) => send(server.port, body(count));
    const maxCount = largestCount((count) => body(count).length);
    await measure(t, server, call, [maxCount, maxCount / 10]);
    assert.equal(await call(3), undefined);
  });
}
