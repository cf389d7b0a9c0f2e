// Seeded random workloads, with grpc-js as the oracle: each call that succeeds between two grpc-js ends must succeed
// with Pipit at either end and at both. The workloads stay within the deliberate differences of docs/grpc.md.
// GRPC_JS_SEEDS sets the number of workloads.
import assert from "node:assert/strict";
import { test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { throttlingProxy } from "../test/support/throttling-proxy.ts";
import { type Client, grpcJs, type Handler, type Implementation, pipit } from "./differential/implementations.ts";
import {
  grpcJsPeer,
  pipitPeer,
  type Script,
  scriptsOf,
  serveGateway,
  type StatusPeer,
} from "./differential/statuses.ts";
import { type Message, type PlannedCall, stalled, type Workload, workloadOf } from "./differential/workload.ts";

const seeds = Number(process.env["GRPC_JS_SEEDS"] ?? 4);
assert.ok(Number.isInteger(seeds) && seeds > 0, "GRPC_JS_SEEDS: expected a positive integer");

/** UNKNOWN, DEADLINE_EXCEEDED, UNIMPLEMENTED, INTERNAL, UNAVAILABLE and DATA_LOSS. */
const faultCodes = [2, 4, 12, 13, 14, 15];

type Pause = (ms: number) => Promise<void>;

/** Client and server. */
const pairs = [
  [pipit, grpcJs],
  [grpcJs, pipit],
  [pipit, pipit],
] as const;

/** The number of messages that clients and servers have taken from their producers. */
let sentMessages = 0;

for (let seed = 0; seed < seeds; seed++) {
  const workload = workloadOf(seed);
  const { name, calls, concurrency, bytesPerSecond } = workload;
  test(`seed ${seed}, ${name}: ${calls.length} calls, ${concurrency} at a time, ${bytesPerSecond} B/s`, async () => {
    const expected = await run(workload, grpcJs, grpcJs);
    assert.ok(expected.size < calls.length / 2, `the oracle failed most calls: ${[...expected.values()][0]}`);
    const differences: string[] = [];
    for (const [client, server] of pairs) {
      for (const [id, failure] of await run(workload, client, server)) {
        if (expected.has(id)) continue;
        differences.push(`${client.name} calls ${server.name}: call ${id} ${JSON.stringify(calls[id])}: ${failure}`);
      }
    }
    assert.equal(differences.length, 0, `${differences.length} differences:\n${differences.slice(0, 10).join("\n")}`);
  });
}

for (let seed = 0; seed < seeds / 2; seed++) {
  test(`seed ${seed}: metadata, statuses and error details arrive as between grpc-js ends`, async () => {
    // Pipit's handlers send at most 2 KiB of a message.
    const scripts = scriptsOf(seed, 150);
    const expected = await observe(scripts, grpcJsPeer, grpcJsPeer);
    assert.deepEqual(await observe(scripts, pipitPeer, grpcJsPeer), expected);
    assert.deepEqual(await observe(scripts, grpcJsPeer, pipitPeer), expected);
    assert.deepEqual(await observe(scripts, pipitPeer, pipitPeer), expected);
  });

  test(`seed ${seed}: grpc-js ends see no difference with a Pipit gateway between them, except in faults`, async () => {
    const all = scriptsOf(seed, 2500);
    const answers = all.filter(({ code }) => !faultCodes.includes(code));
    const expected = await observe(answers, grpcJsPeer, grpcJsPeer);
    assert.deepEqual(await observe(answers, grpcJsPeer, grpcJsPeer, true), expected);
    const faults = all.filter(({ code }) => faultCodes.includes(code));
    for (const { message, details } of (await observe(faults, grpcJsPeer, grpcJsPeer, true)).outcomes) {
      assert.match(message, /^The handler failed, error id \w+$/);
      assert.equal(details, undefined);
    }
  });
}

/** Runs scripted calls. Returns the metadata that the server has received, and what the client has seen. */
async function observe(scripts: readonly Script[], caller: StatusPeer, callee: StatusPeer, hasGateway = false) {
  const received: object[] = [];
  const server = await callee.serve(scripts, received);
  const gateway = hasGateway ? await serveGateway(server.port) : undefined;
  const outcomes = await caller.callAll((gateway ?? server).port, scripts);
  await gateway?.close();
  await server.close();
  assert.deepEqual(
    outcomes.map(({ code }) => code),
    scripts.map(({ code }) => code),
  );
  return { received, outcomes };
}

/** Runs a workload on one connection. Returns the reason for each call that failed, by the call's id. */
async function run(workload: Workload, caller: Implementation, callee: Implementation): Promise<Map<number, string>> {
  const { calls, concurrency, bytesPerSecond } = workload;
  const handlerRuns = calls.map(() => 0);
  let resume = (): void => undefined;
  const resumed = new Promise<void>((resolve) => (resume = resolve));
  const pause: Pause = (ms) => (ms === stalled ? resumed : sleep(ms));
  const server = await callee.serve(handlerOf(calls, handlerRuns, pause));
  const proxy = Number.isFinite(bytesPerSecond) ? await throttlingProxy(server.port, bytesPerSecond) : undefined;
  const client = caller.connect((proxy ?? server).port);
  const failures = new Map<number, string>();
  async function work(queue: Iterable<readonly [number, PlannedCall]>): Promise<void> {
    for (const [id, call] of queue) {
      try {
        await makeCall(client, id, call, pause);
        assert.equal(handlerRuns[id], 1, `the handler ran ${handlerRuns[id]} times`);
      } catch (error) {
        failures.set(id, String(error));
      }
    }
  }
  const entries = [...calls.entries()];
  const streams = entries.filter(([, call]) => isStalled(call)).map((entry) => work([entry]));
  // The other calls start when the stalled streams have filled their windows.
  for (let before = -1; streams.length > 0 && before !== sentMessages; await sleep(200)) before = sentMessages;
  const queue = entries.filter(([, call]) => !isStalled(call)).values();
  await Promise.all(Array.from({ length: concurrency }, () => work(queue)));
  resume();
  await Promise.all(streams);
  await client.close();
  proxy?.close();
  await server.close();
  return failures;
}

function isStalled({ handlerPauseMs, readerPauseMs }: PlannedCall): boolean {
  return handlerPauseMs === stalled || readerPauseMs === stalled;
}

async function makeCall(client: Client, id: number, call: PlannedCall, pause: Pause): Promise<void> {
  let count = 0;
  for await (const reply of client.call(call.kind, messagesOf(id, call.requests))) {
    assertMessage(reply, id, count, call.replies);
    if (count++ === 0 && call.readerPauseMs > 0) await pause(call.readerPauseMs);
  }
  assert.equal(count, call.replies.length, `got ${count} replies`);
}

/** Returns a handler that verifies the requests and sends the planned replies. A bidirectional call alternates them. */
function handlerOf(calls: readonly PlannedCall[], handlerRuns: number[], pause: Pause): Handler {
  return async function* (requests) {
    let state: { id: number; call: PlannedCall; replies: Generator<Message> } | undefined;
    let count = 0;
    for await (const request of requests) {
      const planned = calls[request.id] as PlannedCall;
      state ??= { id: request.id, call: planned, replies: messagesOf(request.id, planned.replies) };
      const { id, call, replies } = state;
      assertMessage(request, id, count, call.requests);
      if (count++ === 0) {
        handlerRuns[id] = (handlerRuns[id] ?? 0) + 1;
        if (call.handlerPauseMs > 0) await pause(call.handlerPauseMs);
      }
      if (call.kind === "bidi" && count <= call.replies.length) yield replies.next().value;
    }
    assert.ok(state !== undefined && count === state.call.requests.length, `got ${count} requests`);
    yield* state.replies;
  };
}

function* messagesOf(id: number, sizes: readonly number[]): Generator<Message> {
  for (const index of sizes.keys()) {
    sentMessages++;
    yield { id, data: dataOf(id, index, sizes) };
  }
}

function dataOf(id: number, index: number, sizes: readonly number[]): Buffer {
  return Buffer.alloc(sizes[index] ?? 0, `call ${id}, message ${index};`);
}

function assertMessage(message: Message, id: number, index: number, sizes: readonly number[]): void {
  const isIntact = message.id === id && dataOf(id, index, sizes).equals(message.data);
  assert.ok(isIntact, `message ${index} of call ${id} differs from what was sent`);
}
