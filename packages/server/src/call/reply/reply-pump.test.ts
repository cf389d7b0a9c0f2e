import assert from "node:assert/strict";
import { test } from "node:test";
import { MemoryAccount } from "@pipit/connection/internal";
import { RpcError, serverStream, service } from "@pipit/core";
import { defaultLimits } from "@pipit/core/internal";
import { ListeningTransport } from "../../../test/support/listening-transport.ts";
import { cancelled, scriptedServer } from "../../../test/support/scripted-server.ts";
import { createServer } from "../../create-server.ts";

const Feed = service("pump.Feed", { items: serverStream<string, number>() });

/** Cancels a call whose iterator has a `next()` under way. Gives how many calls held a slot then, and once `next()` has ended by `end`. */
async function slotsHeld(
  back: (() => unknown) | undefined,
  end: (settle: PromiseWithEnds) => void,
): Promise<[meanwhile: number, afterwards: number]> {
  let ends: PromiseWithEnds | undefined;
  const next = (): Promise<IteratorResult<number>> => new Promise((resolve, reject) => (ends = { resolve, reject }));
  const iterator = { next, ...(back === undefined ? {} : { return: back }) } as AsyncIterator<number>;
  const server = createServer({ onError() {} }).handle(Feed, {
    items: () => ({ [Symbol.asyncIterator]: () => iterator }),
  });
  const transport = new ListeningTransport();
  await server.listen({ transport });
  const call = transport.call(Feed.methods.items, "");
  call.handler?.onCancel(cancelled);
  assert.equal(call.ended, "fail");
  await settled();
  const meanwhile = server.stats().inFlight;
  end(ends as PromiseWithEnds);
  await settled();
  const afterwards = server.stats().inFlight;
  assert.deepEqual(call.sent, []);
  await server.close();
  return [meanwhile, afterwards];
}

interface PromiseWithEnds {
  resolve(step: IteratorResult<number>): void;
  reject(error: Error): void;
}

async function settled(): Promise<void> {
  for (let turn = 0; turn < 10; turn++) await Promise.resolve();
}

test("a cancelled call whose iterator has no return() counts as running until its next() has settled", async () => {
  const ends: ((next: PromiseWithEnds) => void)[] = [
    ({ resolve }) => resolve({ value: 1, done: false }),
    ({ resolve }) => resolve({ value: undefined, done: true }),
    ({ reject }) => reject(new Error("no more")),
  ];
  for (const end of ends) assert.deepEqual(await slotsHeld(undefined, end), [1, 0]);
});

test("a cancelled call whose iterator has a return() counts as running until this has settled", async () => {
  const stays = (): void => undefined;
  assert.deepEqual(await slotsHeld(() => ({ value: undefined, done: true }), stays), [0, 0]);
  assert.deepEqual(await slotsHeld(() => new Promise(() => undefined), stays), [1, 1]);
});

test("an item that waits for its reader counts until it is sent or cancelled, and is refused without room", async (t) => {
  const { clock, call } = await scriptedServer(t);
  const refusal = (): RpcError => new RpcError("resource_exhausted", "No room");
  const replies = { heldBytes: 0, hasRoom: (bytes: number) => bytes <= 1000, refusal };
  const memory = Object.assign(new MemoryAccount({ limits: defaultLimits, clock }, "server"), { replies });
  const [read, left, refused] = [1000, 100, 1001].map((bytes) => {
    async function* items(): AsyncGenerator<string> {
      yield "x".repeat(bytes);
    }
    return Object.assign(call("stream", items, { source: { running: 0, memory } }), { writable: false });
  });
  await clock.advance(1);
  assert.deepEqual([replies.heldBytes, read?.sent, refused?.error?.code], [1100, [], "resource_exhausted"]);
  left?.handler?.onCancel(cancelled);
  assert.equal(replies.heldBytes, 1000);
  Object.assign(read ?? {}, { writable: true });
  read?.handler?.onWritable();
  await clock.advance(1);
  assert.deepEqual([replies.heldBytes, read?.sent.length, read?.ended], [0, 1, "end"]);
});

test("a broken iterator or an unsendable item fails the call with one report, and frees its slot", async (t) => {
  const item = () => ({ value: 1, done: false });
  const send = (): never => assert.fail("Cannot encode");
  for (const [iterator, more] of [
    [{ next: () => 7 }, {}],
    [{ next: async () => 7 }, {}],
    [{ next: () => assert.fail("A bug") }, {}],
    [{ next: () => ({ value: new RpcError("not_found", ""), done: true }) }, {}],
    [{ next: item }, { send }],
    [{ next: item, return: () => assert.fail("No cleanup") }, { send }],
    [{ next: item, return: async () => assert.fail("No cleanup") }, { send }],
  ] as const) {
    const { clock, call, reported } = await scriptedServer(t);
    const stream = call("stream", () => ({ [Symbol.asyncIterator]: () => iterator }), more);
    await clock.advance(1);
    assert.deepEqual([stream.error?.code, reported.length, stream.source.running], ["internal", 1, 0]);
  }
});

test("an endless stream of long items lets timers run sooner than one of short items", async (t) => {
  const { call } = await scriptedServer(t);
  const items = () => Array.from({ length: 50_000 }, () => 1);
  const [short = 0, long = 0] = [1, 1e6].map((lastItemBytes) => call("stream", items, { lastItemBytes }).sent.length);
  assert.ok(long < short && short < 50_000, `${long} and ${short} items in one turn`);
});
