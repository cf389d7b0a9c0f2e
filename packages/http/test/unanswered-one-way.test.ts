// Over HTTP, a one-way call succeeds once it is sent, but needs its socket or stream until the response arrives.
import assert from "node:assert/strict";
import { test } from "node:test";
import { createClient } from "@pipit/client";
import { string } from "@pipit/codec";
import { oneway, service } from "@pipit/core";
import { createServer } from "@pipit/server";
import { simulatedNetwork, virtualClock } from "@pipit/simulation";
import { http2World } from "../../grpc/test/support/http2-world.ts";
import { createHttpTransport } from "../src/http.ts";

const Log = service("late.Log", { append: oneway(string, { timeoutMs: 10_000 }) });

/** Connects a client. The handler takes 9 s, and then records its request's length, unless it was cancelled. */
async function connect(options: { readonly windowBytes?: number } = {}, maxStreams = 100) {
  const clock = virtualClock();
  const network = simulatedNetwork({ clock, latencyMs: 1, ...options });
  const serverHost = network.host("server");
  const lengths: number[] = [];
  const server = createServer({ clock: serverHost.clock, onError: () => undefined }).handle(Log, {
    async append(text, { signal }) {
      if (text !== "") await new Promise<void>((resolve) => clock.after(text === "hang" ? 60_000 : 9000, resolve));
      if (!signal.aborted) lengths.push(text.length);
    },
  });
  await clock.runUntil(server.listen({ port: 1, transport: createHttpTransport(serverHost, {}) }));
  const client = createClient({
    target: "server:1",
    clock,
    limits: { maxStreams },
    transport: createHttpTransport(network.host("client"), {}),
  });
  const append = (text: string): Promise<unknown> => clock.runUntil(client.service(Log).append(text));
  /** node:http needs turns of the real event loop, so time passes in steps. */
  async function pass(seconds: number): Promise<void> {
    for (let step = 0; step < 4 * seconds; step++) await clock.advance(250);
  }
  const openCalls = (): number | undefined => client.stats().endpoints[0]?.openCalls;
  await append("");
  await pass(1);
  lengths.length = 0;
  return { network, serverHost, lengths, append, pass, openCalls, log: client.service(Log) };
}

test("an unanswered one-way call frees its socket five minutes after its deadline", async () => {
  const { network, lengths, append, pass, openCalls } = await connect();
  network.links[0]?.silence();
  await append("lost");
  await pass(309);
  assert.equal(openCalls(), 1);
  await pass(2);
  assert.equal(openCalls(), 0);
  await append("next");
  await pass(10);
  assert.deepEqual(lengths, [4]);
});

test("at its deadline, an unanswered one-way call gives its socket to a call that waits for it", async () => {
  const { network, lengths, append, pass, openCalls, log } = await connect({}, 1);
  network.links[0]?.silence();
  await append("lost");
  const next = log.append("waiting", { timeoutMs: 60_000 });
  await pass(9);
  assert.equal(network.links.length, 1);
  await pass(2);
  assert.equal(openCalls(), 1);
  await pass(10);
  assert.deepEqual(lengths, [7]);
  await next;
});

test("a one-way handler runs to its end after another call has taken its socket", async () => {
  const { serverHost, lengths, append, pass, log } = await connect({}, 1);
  serverHost.freeze();
  await append("late");
  await pass(11);
  const next = log.append("later");
  await pass(1);
  serverHost.thaw();
  await pass(10);
  assert.deepEqual(
    lengths.sort((a, b) => a - b),
    [4, 5],
  );
  await next;
});

test("a one-way call does not leave a proxy that holds it for a minute", async () => {
  const { network, serverHost, append, pass, openCalls } = await connect();
  const [link] = network.links;
  serverHost.freeze();
  await append("held");
  await pass(60);
  serverHost.thaw();
  await pass(10);
  assert.equal(openCalls(), 0);
  assert.ok(network.links.length === 1 && network.links[0] === link);
});

test("a one-way call that a server ends at its deadline keeps its socket", async () => {
  const { network, append, pass, openCalls } = await connect();
  const [link] = network.links;
  await append("hang");
  await pass(11);
  assert.equal(openCalls(), 0);
  await append("hang");
  await pass(16);
  assert.ok(network.links.length === 1 && network.links[0] === link);
});

for (const seconds of [20, 320]) {
  test(`a one-way handler runs to its end after its server was blocked for ${seconds} s`, async () => {
    const { serverHost, lengths, append, pass } = await connect();
    serverHost.freeze();
    await append("late");
    await pass(seconds);
    serverHost.thaw();
    await pass(10);
    assert.deepEqual(lengths, [4]);
  });

  test(`a one-way handler runs to its end after a partition of ${seconds} s`, async () => {
    const { network, lengths, append, pass } = await connect();
    network.partition(["client"], ["server"]);
    await append("late");
    await pass(seconds);
    network.heal();
    await pass(10);
    assert.deepEqual(lengths, [4]);
  });
}

test("a one-way request is not cut while the socket still has a part of it to send", async () => {
  const { serverHost, lengths, append, pass, openCalls } = await connect({ windowBytes: 1000 });
  serverHost.freeze();
  await append("x".repeat(5000));
  await pass(320);
  assert.equal(openCalls(), 1);
  serverHost.thaw();
  await pass(10);
  assert.deepEqual(lengths, [5000]);
});

/** Connects a client to an HTTP/2 server that never responds. `resets` lists which requests the client has reset. */
async function connectOverHttp2(maxStreams: number) {
  const { clock, network, address, requests } = await http2World({ serve: () => undefined });
  const transport = createHttpTransport(network.host("client"), { httpVersion: "2" });
  const log = createClient({ target: address, clock, limits: { maxStreams }, transport }).service(Log);
  return { clock, log, resets: () => requests.map(({ resetCode }) => resetCode !== undefined) };
}

test("over HTTP/2, an unanswered one-way call leaves a full connection at its deadline", async () => {
  const { clock, log, resets } = await connectOverHttp2(1);
  await clock.runUntil(log.append("lost"));
  const next = log.append("waiting", { timeoutMs: 60_000 });
  await clock.advance(9000);
  assert.deepEqual(resets(), [false]);
  await clock.advance(2000);
  assert.deepEqual(resets(), [true, false]);
  await next;
});

test("over HTTP/2, an unanswered one-way call otherwise keeps its stream for five more minutes", async () => {
  const { clock, log, resets } = await connectOverHttp2(2);
  await clock.runUntil(log.append("held"));
  await clock.advance(309_000);
  assert.deepEqual(resets(), [false]);
  await clock.advance(2000);
  assert.deepEqual(resets(), [true]);
});
