// A server with default options and a heap of 512 MB answers or refuses the largest request of each known shape, and then
// serves a small call. The diagnostics show its CPU time, which should stay below 5 s, and the ratio to a tenth of the size.
// Linear work has a ratio of 10, or somewhat more when the heap fills. Quadratic work has 100.
import assert from "node:assert/strict";
import { after, test, type TestContext } from "node:test";
import { any, createClient, type RpcError } from "pipit";
import { bundled } from "../../../../packages/conformance/test/support/bundle.ts";
import { type MeasuredServer, type Memory, memories, startMeasured } from "../measured-server.ts";
import { maxMessageBytes, type Protocol, protocols, storeOf, tableOf, uploadsOf } from "./protocols.ts";
import { rawRequests } from "./raw-requests.ts";
import { type Schema, type Shape, shapes } from "./shapes.ts";

const program = await bundled(new URL("./server.ts", import.meta.url));
after(() => program[Symbol.asyncDispose]());

/** A little less than the limit, because the size of a request is extrapolated. */
const maxBytes = 0.97 * maxMessageBytes;

/** Sends a request whose size is proportional to `count`. Resolves with the server's refusal, if there is one. */
type Send = (count: number) => Promise<string | undefined>;

function startServer(
  t: TestContext,
  args: [shape: string, schema: Schema, protocol: string],
  memory: Memory = memories["a heap of 512 MB"],
): Promise<MeasuredServer> {
  return startMeasured(t, program.path, args, memory);
}

interface Cost {
  readonly seconds: number;
  readonly refusal: string | undefined;
}

/** Sends a request of each size in turn, and prints the server's CPU time. The ratio is that of the last two. */
async function measure(t: TestContext, server: MeasuredServer, send: Send, counts: readonly number[]): Promise<Cost[]> {
  const costs: Cost[] = [];
  for (const count of counts) {
    const before = (await server.report()).cpuSeconds;
    const sent = send(Math.floor(count));
    // If the server has ended, that is the better error.
    await sent.catch(() => {});
    costs.push({ seconds: (await server.report()).cpuSeconds - before, refusal: await sent });
  }
  const [full, tenth] = costs.slice(-2) as [Cost, Cost];
  const times = costs.map(({ seconds, refusal }) => `${seconds.toFixed(2)}${refusal ? " (refused)" : ""}`);
  const ratio = (full.seconds / tenth.seconds).toFixed(1);
  const peakMiB = Math.round((await server.report()).peakBytes / 2 ** 20);
  t.diagnostic(`${t.name}: CPU seconds ${times.join(", ")}; ratio ${ratio}; peak ${peakMiB} MiB`);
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

async function checkShape(
  t: TestContext,
  [shapeName, schema, protocolName]: [shape: string, schema: Schema, protocol: string],
  memory?: Memory,
): Promise<void> {
  const shape = shapes[shapeName] as Shape;
  const protocol = protocols[protocolName] as Protocol;
  const row = shape.sent ?? shape;
  const isTyped = protocol.idl !== undefined || (schema !== "Zod" && schema !== "no schema");
  const request = isTyped ? tableOf(row.codec) : any;
  const server = await startServer(t, [shapeName, schema, protocolName], memory);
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
        test(`${shapeName}, ${schema}, ${name}`, (t) => checkShape(t, [shapeName, schema, name]));

const container = memories["a container of 512 MB"];
/** The shapes whose generated code takes V8's optimizer the most memory. It is beside the heap, so only a container limits it. */
const costlyToOptimize = [
  "wide rows that each have other fields",
  "nested rows that each have other fields",
  "complete wide rows",
];

for (const shapeName of costlyToOptimize)
  for (const [name, protocol] of Object.entries(protocols))
    if (canCarry(name, protocol, shapes[shapeName] as Shape, "Pipit"))
      test(`in a container: ${shapeName}, ${name}`, (t) => checkShape(t, [shapeName, "Pipit", name], container));

/** Searches for the largest request that the limit on the decoded size admits, and then sends a stream of those. */
async function checkNearLimit(t: TestContext, shapeName: string, memory: Memory): Promise<void> {
  const shape = shapes[shapeName] as Shape;
  const request = tableOf((shape.sent ?? shape).codec);
  const server = await startServer(t, [shapeName, "Pipit", "native"], memory);
  await using client = createClient({
    target: `127.0.0.1:${server.port}`,
    retries: false,
    defaults: { timeoutMs: 600_000 },
    limits: { keepaliveMs: 600_000 },
  });
  async function isAdmitted(call: Promise<unknown>): Promise<boolean> {
    const error = await call.then(
      () => undefined,
      (thrown: RpcError) => thrown,
    );
    await server.report();
    if (error !== undefined)
      assert.match(`${error.code} ${error.message}`, /^resource_exhausted .* \d+ MiB .*--max-old-space-size/u);
    return error === undefined;
  }
  const save = (count: number) => isAdmitted(client.service(storeOf(request)).save({ rows: shape.rows(count) }));
  let above = largestCount((count) => request.encode({ rows: shape.rows(count) }).length);
  let below = (await save(above)) ? above : 100;
  while (above > 1.05 * below) {
    const count = Math.round(Math.sqrt(below * above));
    if (await save(count)) below = count;
    else above = count;
  }
  const item = { rows: shape.rows(below) };
  assert.ok(await isAdmitted(client.service(uploadsOf(request)).upload([item, item, item, item])));
  t.diagnostic(`${t.name}: ${below} admitted${above > below ? `, ${above} refused` : ""}`);
}

/** The shapes that grow most when they are decoded, and that each differ most from their estimate. */
const expanding = [
  "wide rows that each have other fields",
  "empty rows of a wide struct",
  "rows with a numeric field name",
  "small maps",
];

for (const [name, memory] of Object.entries(memories))
  for (const shapeName of expanding)
    test(`near the limit of ${name}: ${shapeName}`, (t) => checkNearLimit(t, shapeName, memory));

for (const [name, { server: args, body, send }] of Object.entries(rawRequests)) {
  test(name, async (t) => {
    const server = await startServer(t, args);
    const call: Send = (count) => send(server.port, body(count));
    const maxCount = largestCount((count) => body(count).length);
    await measure(t, server, call, [maxCount, maxCount / 10]);
    assert.equal(await call(3), undefined);
  });
}
