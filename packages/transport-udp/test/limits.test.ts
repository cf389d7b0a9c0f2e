// What does not fit, and contracts that differ.
import assert from "node:assert/strict";
import { test } from "node:test";
import { createClient } from "@pipit/client";
import { string, struct, u32 } from "@pipit/codec";
import { type Method, oneway, serverStream, service, unary } from "@pipit/core";
import { createServer } from "@pipit/server";
import { udp } from "../src/udp.ts";
import { keyring, Request, request, scene } from "./support/scene.ts";
import { captureWarnings } from "../../../tooling/warnings.ts";

test("streams, and requests or replies beyond one datagram, are refused with the advice to use TCP", async () => {
  for (const keys of [undefined, keyring(1)]) {
    const { serve, connect, run, failure, sockets } = scene(1, {}, { keyring: keys });
    await serve();
    const { client, write, report } = connect();
    const { list } = client.service(service("test.Meter", { list: serverStream(string, string) }));
    await assert.rejects(run(list("a")[Symbol.asyncIterator]().next()), /use TCP for the stream test.Meter\/list/);
    for (const [call, what, handled] of [
      [() => write(request("a".repeat(1200))), "request", "no"],
      [() => report(request("a".repeat(1200))), "request", "no"],
      [() => write(request("a", 1200)), "reply", "yes"],
    ] as const) {
      const error = await failure(call());
      assert.deepEqual([error.code, error.handled], ["resource_exhausted", handled]);
      assert.match(error.message, new RegExp(`The ${what} needs a datagram of \\d+ bytes.* limit is 1200.*use TCP`));
    }
    const largest = 1167 - (keys === undefined ? 0 : 43);
    await run(write(request("a", largest)));
    await failure(write(request("a", largest + 1)));
    assert.equal(Math.max(...sockets.sent.map(({ bytes }) => bytes.length)), 1200);
  }
});

test("a declared error that does not fit fails like a large reply, and its message names it", async () => {
  const { serve, connect, failure } = scene(1, {}, { maxDatagramBytes: 512, keyring: keyring(1) });
  await serve();
  const { write } = connect();
  const whole = await failure(write(request("full")));
  assert.deepEqual([whole.error, whole.data], ["full", { text: "full" }]);
  const cut = await failure(write(request("full", 600)));
  assert.deepEqual([cut.code, cut.error, cut.handled], ["resource_exhausted", undefined, "yes"]);
  assert.match(cut.message, /declared error "full" does not fit.*use TCP/);
});

test("a declared error that does not fit is not retried, whatever its code", async () => {
  const errors = { closed: string };
  const Shop = service("test.Shop", { buy: unary(u32, u32, { idempotency: "idempotent", errors }) });
  let runs = 0;
  await using server = createServer().handle(Shop, {
    buy(size, { error }) {
      runs++;
      throw error("closed", "x".repeat(size), { code: "unavailable" });
    },
  });
  const { port } = await server.listen({ transport: udp() });
  await using client = createClient({ target: `127.0.0.1:${port}`, transport: udp() });
  await assert.rejects(client.service(Shop).buy(5), { code: "unavailable", error: "closed" });
  await assert.rejects(client.service(Shop).buy(5000), { code: "resource_exhausted", handled: "yes" });
  assert.equal(runs, 2);
});

test("the message limits and maxStreams apply", async () => {
  for (const [server, client, text, padding] of [
    [{ maxReceiveMessageBytes: 100 }, {}, "a".repeat(200), 0],
    [{}, { maxSendMessageBytes: 100 }, "a".repeat(200), 0],
    [{ maxSendMessageBytes: 100 }, {}, "a", 200],
    [{}, { maxReceiveMessageBytes: 100 }, "a", 200],
    [{ maxStreams: 1 }, {}, "a", 0],
  ] as const) {
    const { serve, connect, failure, run } = scene(1, { maxLatencyMs: 1 });
    await serve({ limits: server });
    const { write } = connect({ limits: client, retries: false });
    const small = write(request("small", 0, 100));
    const { code, message } = await failure(write(request(text, padding)));
    assert.equal(code, "resource_exhausted");
    assert.match(message, /\(limits\.max/);
    assert.equal(await run(small), "small");
  }
});

test("a method that is declared differently is refused, and observers learn of such one-way calls", async () => {
  await using _ = await captureWarnings(/is incompatible with this client/);
  const { serve, connect, run, failure, runs, clock } = scene();
  const reported: string[] = [];
  await serve({ observer: { unknownMethod: ({ message }) => void reported.push(message) } });
  const { client, write } = connect();
  await run(write(request("same")));
  // The same bytes, with another meaning.
  const swapped = struct({ text: string, delayMs: u32, padding: u32 });
  const errors = { full: struct({ text: string }) };
  const call = (method: Method) =>
    client.call(service("test.Meter", { write: method }).methods.write, request("other") as never);
  for (const method of [
    unary(swapped, string, { errors }),
    unary(Request, u32, { errors }),
    unary(Request, string, { errors: { full: struct({ other: string }) } }),
  ]) {
    const { code, handled, message } = await failure(call(method));
    assert.deepEqual([code, handled], ["failed_precondition", "no"]);
    assert.match(message, /declare the method differently: test.Meter\/write/);
  }
  await run(call(oneway(Request)));
  await clock.advance(50);
  assert.deepEqual(runs, ["same"]);
  assert.match(reported.join(), /declare the method differently/);
});
