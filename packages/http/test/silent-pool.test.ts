// Over HTTP/1.1, a call that times out closes its own socket. So only the idle sockets of a silent pool are replaced.
import assert from "node:assert/strict";
import { test } from "node:test";
import { type ClientOptions, createClient } from "@pipit/client";
import { i32 } from "@pipit/codec";
import { type RpcError, service, unary } from "@pipit/core";
import { createServer } from "@pipit/server";
import { simulatedNetwork, virtualClock } from "@pipit/simulation";
import { createHttpTransport } from "../src/http.ts";

const Work = service("silent.Work", { run: unary(i32, i32) });

/** Connects a client. `run` returns "ok" or the error code. Its handler takes the given time. */
async function connect(limits: ClientOptions["limits"]) {
  const clock = virtualClock();
  const network = simulatedNetwork({ clock, latencyMs: 1 });
  const handlers = { running: 0, most: 0 };
  const server = createServer({ clock, onError: () => undefined }).handle(Work, {
    async run(ms, { signal }) {
      handlers.most = Math.max(handlers.most, ++handlers.running);
      await new Promise<void>((resolve) => {
        clock.after(ms, resolve);
        signal.addEventListener("abort", () => resolve());
      });
      handlers.running--;
      return ms;
    },
  });
  await clock.runUntil(server.listen({ port: 1, transport: createHttpTransport(network.host("server"), {}) }));
  const transport = createHttpTransport(network.host("client"), {});
  const work = createClient({ target: "server:1", clock, transport, limits }).service(Work);
  const run = (ms: number, timeoutMs: number): Promise<string> =>
    work.run(ms, { timeoutMs }).then(
      () => "ok",
      (error: RpcError) => error.code,
    );
  /** node:http needs turns of the real event loop, so time passes in steps. */
  async function pass(seconds: number): Promise<void> {
    for (let step = 0; step < 4 * seconds; step++) await clock.advance(250);
  }
  return { network, handlers, run, pass };
}

test("a slow server gets no more than maxStreams calls while short calls time out", async () => {
  const { handlers, run, pass } = await connect({ maxStreams: 3 });
  const long = [run(60_000, 200_000), run(60_000, 200_000)];
  for (let i = 0; i < 10; i++) {
    void run(60_000, 1000);
    await pass(2);
  }
  long.push(run(60_000, 200_000), run(60_000, 200_000));
  await pass(110);
  assert.deepEqual(await Promise.all(long), ["ok", "ok", "ok", "ok"]);
  assert.equal(handlers.most, 3);
});

test("calls stop trying the idle sockets that were silently dropped", async () => {
  // With the default times, this needs a server that announces a keep-alive timeout of 20 s or more.
  const { network, run, pass } = await connect({ keepaliveMs: 400, keepaliveTimeoutMs: 400 });
  for (let i = 0; i < 20; i++) void run(100, 1000);
  await pass(1);
  assert.equal(network.links.length, 20);
  for (const link of network.links) link.silence();
  const calls: Promise<string>[] = [];
  for (let i = 0; i < 12; i++) {
    calls.push(run(0, 200));
    await pass(0.25);
  }
  assert.match((await Promise.all(calls)).join(" "), /^(deadline_exceeded ){1,6}ok( ok)*$/);
});
