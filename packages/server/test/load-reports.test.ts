import assert from "node:assert/strict";
import { test } from "node:test";
import { service, unary } from "@pipit/core";
import { virtualClock } from "@pipit/simulation";
import { createServer } from "../src/index.ts";
import { ListeningTransport } from "./support/listening-transport.ts";

const Jobs = service("server.Jobs", { run: unary<number, void>() });

/** A server with one concurrency slot and a queue of two. Each call takes as many milliseconds as its request says. */
async function smallServer() {
  const clock = virtualClock();
  const transport = new ListeningTransport();
  const server = createServer({ clock, maxConcurrentCalls: 1, maxQueuedCalls: 2, overloadProtection: false });
  await server.handle(Jobs, { run: (ms) => new Promise((resolve) => clock.after(ms, resolve)) }).listen({ transport });
  const source = { running: 0 };
  return {
    clock,
    transport,
    burst: (length: number, ms: number) =>
      Array.from({ length }, () => transport.call(Jobs.methods.run, ms, { source })),
    [Symbol.asyncDispose]: () => clock.advance(1000).then(() => clock.runUntil(server.close())),
  };
}

test("the load that a server reports includes its queued calls", async () => {
  await using server = await smallServer();
  server.burst(3, 10);
  assert.equal(server.transport.acceptor?.load()?.inFlight, 3);
});

test("the retry delay of a full server grows when its handlers get slower", async () => {
  await using server = await smallServer();
  const retryDelayMs = async (handlerMs: number): Promise<number> => {
    let delayMs = 0;
    for (let round = 0; round < 20; round++) {
      delayMs = server.burst(4, handlerMs)[3]?.error?.retryAfterMs ?? assert.fail("The call was not rejected");
      await server.clock.advance(3 * handlerMs);
    }
    return delayMs;
  };
  const [quick, slow] = [await retryDelayMs(2), await retryDelayMs(40)];
  assert.ok(slow > 5 * quick, `${quick} ms, then ${slow} ms`);
});
