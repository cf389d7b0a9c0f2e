import assert from "node:assert/strict";
import { test } from "node:test";
import { clientStream, type Interceptor, Metadata, service } from "@pipit/core";
import { virtualClock } from "@pipit/simulation";
import * as z from "zod";
import { createServer } from "../src/index.ts";
import { ListeningTransport } from "./support/listening-transport.ts";

/* A handler's request stream behaves the same behind a validator or an interceptor as without them. */

const Plain = service("server.Plain", { run: clientStream<string, string>() });
const Validated = service("server.Validated", { run: clientStream(z.string().refine(Boolean), z.string()) });
const passThrough: Interceptor = (request, next) => next(request);

/** Starts a call whose handler does nothing until `finish`. */
async function runningCall(contract: typeof Plain, interceptor?: Interceptor) {
  const clock = virtualClock();
  const transport = new ListeningTransport();
  const handlers: { requests: AsyncIterator<string>; finish: (reply: string) => void }[] = [];
  const server = createServer({ clock });
  if (interceptor !== undefined) server.use(interceptor);
  server.handle(contract, {
    run: (requests) => new Promise((finish) => handlers.push({ requests: requests[Symbol.asyncIterator](), finish })),
  });
  await server.listen({ transport });
  transport.call(transport.acceptor?.lookup(contract.name, "run") ?? assert.fail("Unknown method"), undefined);
  await clock.advance(1);
  const handler = handlers[0] ?? assert.fail("The handler did not start");
  const close = (): Promise<void> => {
    handler.finish("");
    return clock.runUntil(server.close());
  };
  return { clock, ...handler, [Symbol.asyncDispose]: close };
}

for (const [name, start] of Object.entries({
  plain: () => runningCall(Plain),
  validated: () => runningCall(Validated as unknown as typeof Plain),
  intercepted: () => runningCall(Plain, passThrough),
})) {
  test(`${name} requests end without an error when the handler has replied`, async () => {
    await using call = await start();
    const step = call.requests.next();
    call.finish("done");
    assert.equal((await call.clock.runUntil(step)).done, true);
  });

  test(`${name} requests end when the handler returns from their iterator`, async () => {
    await using call = await start();
    assert.equal((await call.requests.return?.())?.done, true);
    assert.equal((await call.clock.runUntil(call.requests.next())).done, true);
  });

  test(`${name} requests reject with an error that is thrown into their iterator, and end`, async () => {
    await using call = await start();
    const error = new Error("The consumer failed");
    await assert.rejects(async () => call.requests.throw?.(error), error);
    assert.equal((await call.clock.runUntil(call.requests.next())).done, true);
  });
}

test("a handler that still reads gets an error if an interceptor ends the call", async () => {
  let answer = (): void => {};
  await using call = await runningCall(Plain, (request, next) => {
    void next(request);
    return new Promise((resolve) => {
      answer = () =>
        resolve({ streaming: false, message: "early", metadata: new Metadata(), trailers: new Metadata() });
    });
  });
  const rejected = assert.rejects(call.requests.next(), { code: "cancelled", message: /before the last request/ });
  answer();
  await call.clock.runUntil(rejected);
});
