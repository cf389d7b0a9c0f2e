/** Compares a server's unsent output with the bounds in docs/limits.md, and in the comment of `maxUnsentBytes`. */
import assert from "node:assert/strict";
import { setMaxListeners } from "node:events";
import { test } from "node:test";
import type { CallOptions, PipitClient } from "pipit";
import { noSocketFiles } from "../../../../tooling/platform.ts";
import { eventually } from "../../../../tooling/until.ts";
import { contractsOf, type Protocol, protocols } from "./contract.ts";
import { ask, openScene, polling, startMeter, untilStarted } from "./scene.ts";

const kib = 1024;

/** The manual's bounds. */
export const bounds = {
  /** The memory of an unsent message, relative to its size. */
  messageFactor: 4,
  /** The buffer that the streams of a connection share. */
  streamBufferBytes: 1536 * kib,
  compressions: (messageBytes: number): number => Math.max(32, messageBytes / kib),
};

/** What a process allocates on first use, such as compiled code and the codecs' scratch buffers. */
const noise = { heapBytes: 768 * kib, bufferBytes: 128 * kib };

/** Without backpressure, the streams and the broadcast would far exceed their bound. */
const workloads = {
  replies: { callCount: 8, clientCount: 1, messageBytes: 512 * kib, eventCount: 0 },
  streams: { callCount: 8, clientCount: 1, messageBytes: 48 * kib, eventCount: 0 },
  "a broadcast": { callCount: 40, clientCount: 4, messageBytes: 24 * kib, eventCount: 100 },
};

const readers = ["slow", "frozen", "cancelling"] as const;

/** One cell of the table. */
export interface Cell {
  readonly protocol: string;
  readonly workload: keyof typeof workloads;
  readonly reader: (typeof readers)[number];
  readonly compress: boolean;
}

/** Every combination that its protocol supports. */
export function* allCells(): Generator<Cell> {
  for (const [protocol, { lacks = [] }] of Object.entries(protocols)) {
    for (const workload of Object.keys(workloads) as Cell["workload"][]) {
      if (workload !== "replies" && lacks.includes("streams")) continue;
      const isPlain = lacks.includes("compression") || (workload === "replies" && lacks.includes("unary compression"));
      for (const compress of isPlain ? [false] : [false, true])
        for (const reader of readers) yield { protocol, workload, reader, compress };
    }
  }
}

/** Makes one call of a workload, and checks its replies. */
async function call(client: PipitClient, { workload, compress }: Cell, options: CallOptions): Promise<void> {
  const { Files, Feeds } = contractsOf(compress);
  const bytes = workloads[workload].messageBytes;
  const replies =
    workload === "replies"
      ? [await client.service(Files).read({ bytes }, options)]
      : client.service(Feeds)[workload === "streams" ? "download" : "watch"]({ bytes }, options);
  for await (const { text } of replies) assert.equal(text.length, bytes);
}

/** Fails with both numbers if `actual` exceeds `bound`. */
export function assertAtMost(actual: number, bound: number, what: string): void {
  assert.ok(actual <= bound, `${actual} ${what}, expected at most ${bound}`);
}

/** Defines the test of one cell. */
export function testCell(cell: Cell): void {
  const { protocol, workload, reader, compress } = cell;
  const { callCount, clientCount, messageBytes, eventCount } = workloads[workload];
  const { lacks = [] } = protocols[protocol] as Protocol;
  const name = `${protocol}: the memory of ${workload} to a ${reader} reader is bounded and freed`;

  test(compress ? `${name}, with compression` : name, { skip: noSocketFiles }, async (t) => {
    const scene = await openScene(t, cell);
    const { link } = scene;
    const clients = Array.from({ length: clientCount }, () => scene.connect());
    const caller = new AbortController();
    setMaxListeners(0, caller.signal);
    const calls = Array.from({ length: callCount }, (_, i) =>
      call(clients[i % clientCount] as PipitClient, cell, { signal: caller.signal }),
    );
    const ended = Promise.allSettled(calls);
    await untilStarted(callCount);

    const measure = await startMeter();
    const sharesBuffer = workload !== "replies" && !lacks.includes("multiplexing");
    const sharedBytes = sharesBuffer ? link.connectionCount * bounds.streamBufferBytes : 0;
    const boundOf = (messageCount: number): number => messageCount * messageBytes * bounds.messageFactor + sharedBytes;
    async function assertHoldsAtMost(bytes: number): Promise<number> {
      const { bufferBytes, heapBytes } = await measure();
      assertAtMost(bufferBytes, bytes + noise.bufferBytes, "bytes in buffers");
      assertAtMost(heapBytes, noise.heapBytes, "bytes on the heap");
      return bufferBytes;
    }

    link.freeze();
    await ask("release", eventCount);
    const heldBytes = await assertHoldsAtMost(boundOf(callCount));
    assert.ok(heldBytes > noise.bufferBytes, `Only ${heldBytes} bytes are unsent, so the test would miss a leak`);

    if (reader === "slow") {
      for (let step = 0; step < 2; step++) {
        link.allow(lacks.includes("multiplexing") ? 1 : 128 * kib);
        await eventually(async () => assert.ok(link.isPaused), polling);
        await ask("release", eventCount);
        await assertHoldsAtMost(boundOf(callCount));
      }
      await ask("finish");
      link.allow(Infinity);
      await Promise.all(calls);
    } else if (reader === "cancelling") {
      caller.abort();
      // The socket keeps what it was given. Without flow control, that is every reply.
      if (!lacks.includes("flow control")) await eventually(() => assertHoldsAtMost(boundOf(1)), polling);
      link.allow(Infinity);
    } else link.close();

    await ended;
    await eventually(() => assertHoldsAtMost(0), polling);
    const { mostCompressions } = await ask("counts");
    assert.equal(mostCompressions > 0, compress);
    assertAtMost(mostCompressions, bounds.compressions(messageBytes), "simultaneous compressions");
  });
}
