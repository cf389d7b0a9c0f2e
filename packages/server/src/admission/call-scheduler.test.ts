import assert from "node:assert/strict";
import { test } from "node:test";
import { type Clock, oneway, RpcError, service, unary } from "@pipit/core";
import { virtualClock } from "@pipit/simulation";
import { ListeningTransport } from "../../test/support/listening-transport.ts";
import { createServer } from "../create-server.ts";
import type { ServerOptions } from "../options.ts";

const Work = service("scheduler.Work", { run: unary<string, string>(), notify: oneway<string>() });
const { run, notify } = Work.methods;

/** Starts a server whose handlers each take 30 ms of CPU time, and uses up its first time slice. */
async function busyServer(options: ServerOptions = {}, costMs = (_name: string) => 30) {
  const time = virtualClock();
  let spentMs = 0;
  const clock: Clock = {
    now: () => time.now() + spentMs,
    after: (ms, fn) => time.after(ms, fn),
    soon: (fn) => time.soon(fn),
  };
  const ran: string[] = [];
  const compute = (name: string): string => ((spentMs += costMs(name)), ran.push(name), name);
  const server = createServer({ clock, ...options }).handle(Work, {
    run: compute,
    notify: (name) => void compute(name),
  });
  const transport = new ListeningTransport();
  await server.listen({ transport });
  transport.call(run, "first");
  ran.length = 0;
  return { time, server, transport, ran };
}

test("the backlog runs critical calls first, and connections take turns", async () => {
  const { time, transport, ran } = await busyServer();
  const source = { running: 0 };
  for (const name of ["a1", "a2"]) transport.call(run, name, { source });
  transport.call(run, "sheddable", { criticality: 0 });
  transport.call(run, "b");
  transport.call(run, "critical", { criticality: 2 });
  assert.equal(ran.length, 0);
  await time.advance(1);
  assert.deepEqual(ran, ["critical", "a1", "b", "a2", "sheddable"]);
});

test("the backlog skips cancelled and expired calls, but not one-way calls", async () => {
  const { time, server, transport, ran } = await busyServer();
  transport.call(run, "cancelled").handler?.onCancel(new RpcError("cancelled", "The caller cancelled the call"));
  transport.call(run, "slow");
  const expired = transport.call(run, "expired", { deadlineMs: 50 });
  transport.call(notify, "one-way", { deadlineMs: 50 });
  await time.advance(1);
  assert.deepEqual(ran, ["slow", "one-way"]);
  assert.deepEqual([expired.ended, expired.error?.code], ["refuse", "deadline_exceeded"]);
  assert.equal(server.stats().queued, 0);
});

test("the backlog never fills a connection, which would reject further calls", async () => {
  const { server, transport, ran } = await busyServer({ limits: { maxStreams: 4 } });
  const source = { running: 0 };
  for (let index = 0; index < 10; index++) transport.call(run, "call", { source });
  assert.deepEqual([ran.length, server.stats().queued], [7, 3]);
});

test("the backlog holds at most 32 MiB of requests", async () => {
  const { server, transport, ran } = await busyServer();
  const requestBytes = new Uint8Array(4 * 1024 * 1024);
  for (let index = 0; index < 10; index++) transport.call(run, "call", { requestBytes });
  assert.deepEqual([ran.length, server.stats().queued], [2, 8]);
});

test("a call that expires during an asynchronous access check does not run", async () => {
  const { time, transport, ran } = await busyServer({ authorize: () => Promise.resolve(true) });
  const calls = ["in time", "late"].map((name) => transport.call(run, name, { deadlineMs: 50 }));
  await time.advance(1);
  assert.deepEqual(ran, ["first", "in time"]);
  assert.equal(calls[1]?.error?.code, "deadline_exceeded");
});

test("cheap deferred calls start in groups from one connection, so that their replies share a socket write", async () => {
  const { time, transport, ran } = await busyServer({}, (name) => (name === "first" ? 30 : 0.01));
  for (let connection = 0; connection < 50; connection++) {
    const source = { running: 0 };
    for (let count = 0; count < 20; count++) transport.call(run, `${connection}`, { source });
  }
  await time.advance(1);
  assert.equal(ran.length, 1000);
  const switches = ran.filter((connection, i) => connection !== ran[i - 1]).length;
  assert.ok(switches < 100, `${switches} switches between connections`);
});
