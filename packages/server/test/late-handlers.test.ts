import assert from "node:assert/strict";
import { test } from "node:test";
import { type CallContext, clientStream, type Context, RpcError, service } from "@pipit/core";
import { virtualClock } from "@pipit/simulation";
import { createServer, drainSignal } from "../src/index.ts";
import { ListeningTransport } from "./support/listening-transport.ts";

/* A handler that first uses its context after an event still learns of that event. */

const Jobs = service("server.Jobs", { run: clientStream<string, string>() });
const cancelled = new RpcError("cancelled", "The caller left");

/** Starts a call with a deadline of 1 s, whose handler does nothing until `finish`. */
async function runningCall() {
  const clock = virtualClock();
  const transport = new ListeningTransport();
  const handlers: { requests: AsyncIterable<string>; context: Context; finish: (reply: string) => void }[] = [];
  const server = createServer({ clock }).handle(Jobs, {
    run: (requests, context) => new Promise((resolve) => handlers.push({ requests, context, finish: resolve })),
  });
  await server.listen({ transport });
  const incoming = transport.call(Jobs.methods.run, undefined, { deadlineMs: 1000 });
  await clock.advance(1);
  const handler = handlers[0] ?? assert.fail("The handler did not start");
  const close = (): Promise<void> => {
    handler.finish("");
    return clock.runUntil(server.close());
  };
  return { clock, server, incoming, ...handler, [Symbol.asyncDispose]: close };
}

test("a signal that is first read after the cancellation is aborted", async () => {
  await using call = await runningCall();
  call.incoming.handler?.onCancel(cancelled);
  assert.equal(call.context.signal.reason, cancelled);
});

test("a nested call that starts after the cancellation is cancelled at once", async () => {
  await using call = await runningCall();
  call.incoming.handler?.onCancel(cancelled);
  const reasons: unknown[] = [];
  (call.context as CallContext).addDependent?.({ onParentCancelled: (reason) => void reasons.push(reason) });
  assert.deepEqual(reasons, [cancelled]);
});

test("a drain signal that is first read during the shutdown is aborted", async () => {
  await using call = await runningCall();
  void call.server.drain();
  await call.clock.advance(10);
  assert.deepEqual([drainSignal(call.context).aborted, call.context.signal.aborted], [true, false]);
});

test("remainingMs is 0 after the deadline", async () => {
  await using call = await runningCall();
  await call.clock.advance(2000);
  assert.equal(call.context.remainingMs(), 0);
});

test("the retry budget is empty once the reply has returned it to the caller", async () => {
  await using call = await runningCall();
  assert.equal(call.context.retries.left, 1);
  call.finish("done");
  await call.clock.advance(1);
  assert.equal(call.context.retries.left, 0);
});

test("a loop over the requests ends when the handler has replied", async () => {
  await using call = await runningCall();
  const step = call.requests[Symbol.asyncIterator]().next();
  call.finish("done");
  assert.equal((await call.clock.runUntil(step)).done, true);
});
